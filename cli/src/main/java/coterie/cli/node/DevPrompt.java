package coterie.cli.node;

import coterie.cli.output.TextTable;
import coterie.ring.NodeId;
import coterie.server.Server;
import coterie.server.directory.StartException;
import coterie.server.local.LocalCluster;
import coterie.text.Quantities;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Runs the commands that a user types into {@code coterie dev}, except {@code quit}. */
record DevPrompt(LocalCluster cluster) {

    static final String COMMANDS =
            "kill NODE, start NODE, partition NODE|REGION…, heal, delay TIME, wait, status, quit";

    /** The longest round trip between regions that the timeouts allow for. */
    private static final Duration MAX_DELAY = Duration.ofMillis(200);

    private static final Duration WAIT_TIMEOUT = Duration.ofSeconds(60);

    /** Returns the text to print. */
    String run(String line) throws InterruptedException {
        List<String> words = List.of(line.split("\\s+", -1));
        List<String> names = words.subList(1, words.size());
        List<NodeId> nodes =
                cluster.nodes().stream().filter(id -> names.contains(id.value())).toList();
        return switch (words.getFirst()) {
            case "kill", "start" -> {
                if (names.size() != 1 || nodes.size() != 1) {
                    yield "name one of the nodes " + cluster.nodes();
                }
                yield words.getFirst().equals("kill")
                        ? kill(nodes.getFirst())
                        : start(nodes.getFirst());
            }
            case "partition" -> partition(names);
            case String word when word.equals("delay") && names.size() == 1 ->
                    delay(names.getFirst());
            case String word when word.equals("heal") && names.isEmpty() -> heal();
            case String word when word.equals("wait") && names.isEmpty() ->
                    cluster.awaitSettled(WAIT_TIMEOUT)
                            ? "settled"
                            : "not settled after " + WAIT_TIMEOUT.toSeconds() + "s";
            case String word when word.equals("status") && names.isEmpty() -> status();
            default -> "commands: " + COMMANDS;
        };
    }

    private String kill(NodeId node) {
        if (cluster.runningServer(node) == null) {
            return node + " is not running";
        }
        cluster.kill(node);
        return "killed " + node;
    }

    private String start(NodeId node) throws InterruptedException {
        if (cluster.runningServer(node) != null) {
            return node + " is already running";
        }
        try {
            cluster.start(node);
            return "started " + node;
        } catch (StartException e) {
            return "cannot start " + node + ": " + e.getMessage();
        }
    }

    private String partition(List<String> names) {
        List<NodeId> nodes =
                cluster.nodes().stream()
                        .filter(id ->
                                names.contains(id.value()) || names.contains(cluster.regionOf(id)))
                        .toList();
        List<String> unknown = new ArrayList<>(names);
        unknown.removeAll(cluster.regions());
        unknown.removeAll(nodes.stream().map(NodeId::value).toList());
        if (!unknown.isEmpty() || nodes.isEmpty()) {
            return (unknown.isEmpty() ? "" : "there is no node " + unknown.getFirst() + "; ")
                    + "name some of the nodes "
                    + cluster.nodes()
                    + (cluster.regions().size() > 1 ? " or regions " + cluster.regions() : "");
        }
        cluster.isolate(Set.copyOf(nodes));
        return describePartition();
    }

    private String describePartition() {
        return "cut off from the other nodes: "
                + String.join(", ", cluster.isolated().stream().map(NodeId::value).toList());
    }

    private String delay(String time) {
        if (cluster.regions().size() == 1) {
            return "there is only one region; start with --regions 2";
        }
        try {
            cluster.setRegionDelay(parseDelay(time));
            return "the round trip between regions takes " + time;
        } catch (IllegalArgumentException e) {
            return String.valueOf(e.getMessage());
        }
    }

    /**
     * @throws IllegalArgumentException unless the text is a duration within the limit
     */
    static Duration parseDelay(String text) {
        try {
            Duration delay = text.equals("0") ? Duration.ZERO : Quantities.parseDuration(text);
            if (delay.compareTo(MAX_DELAY) <= 0) {
                return delay;
            }
        } catch (IllegalArgumentException _) {
            // It is reported below, with the range.
        }
        throw new IllegalArgumentException(
                "'" + text + "' is not a time from 0ms to " + MAX_DELAY.toMillis() + "ms");
    }

    private String heal() {
        if (cluster.isolated().isEmpty()) {
            return "there is no network partition";
        }
        cluster.isolate(Set.of());
        return "healed";
    }

    String status() {
        List<NodeId> nodes = cluster.nodes();
        TextTable<NodeId> table =
                new TextTable<>(nodes)
                        .column("NODE", NodeId::value)
                        .column("STATE", node -> state(cluster.runningServer(node)))
                        .column("HTTP", node -> cluster.urls().get(nodes.indexOf(node)));
        List<String> lines =
                new ArrayList<>(
                        (cluster.regions().size() > 1
                                        ? table.column("REGION", cluster::regionOf)
                                        : table)
                                .lines());
        if (!cluster.isolated().isEmpty()) {
            lines.add(describePartition());
        }
        return String.join("\n", lines);
    }

    private static String state(@Nullable Server server) {
        return server == null ? "killed" : server.isReady() ? "serving" : "starting";
    }
}

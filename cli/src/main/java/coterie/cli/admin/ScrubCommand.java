package coterie.cli.admin;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ProblemException;
import coterie.cli.api.RequestException;
import coterie.cli.command.DurationConverter;
import coterie.cli.command.Subcommand;
import coterie.cli.options.ClientOptions;
import coterie.cli.output.StandardOutput;
import coterie.cluster.status.Losses;
import coterie.document.NodeDocument;
import coterie.replication.repair.ScrubStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "scrub",
        description = {
            "Checks the data of running members for corruption.",
            "It checks one member at a time, at full rate, and waits while the member repairs what"
                    + " was found. It exits with 0 only if every check completed and every copy is"
                    + " whole. If this command is interrupted, the current member still finishes."
        },
        footer = "coterie scrub n1",
        mixinStandardHelpOptions = true)
public final class ScrubCommand implements Subcommand {

    private static final String PATH = "/v1/node/scrub";
    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

    /** A pass is repeated if the member restarts, as it does to replace a corrupt shard. */
    private static final int MAX_PASSES = 4;

    @Mixin private final ClientOptions client = new ClientOptions();

    @Parameters(paramLabel = "ID", description = "the members to check (default: all)")
    private List<String> ids = List.of();

    @Option(
            names = "--repair-timeout",
            paramLabel = "TIME",
            converter = DurationConverter.class,
            description =
                    "how long to wait for a restart or repair that makes no progress (default: 2m)")
    private Duration repairTimeout = Duration.ofMinutes(2);

    @Override
    public Integer call() throws InterruptedException {
        MemberTask.runOnEach(client, ids, "are not known to be whole", this::scrub);
        return 0;
    }

    private void scrub(String id, ApiClient node) throws InterruptedException {
        for (int pass = 0; pass < MAX_PASSES; pass++) {
            NodeDocument before = await(id, node, ScrubCommand::outage);
            System.err.println(id + ": scrubbing");
            ScrubStatus result = runPass(node);
            NodeDocument after = await(id, node, ScrubCommand::pendingRepair);
            Losses lost = after.scrub().lost();
            if (lost.count() > 0) {
                throw new ProblemException("failed: " + id + " " + describe(lost));
            }
            List<String> setAside = new ArrayList<>(after.corruption().setAside());
            setAside.removeAll(before.corruption().setAside());
            try (StandardOutput console = new StandardOutput()) {
                if (!setAside.isEmpty()) {
                    console.line(
                            "%s has set corrupt files aside in %s, and was refilled"
                                    .formatted(id, String.join(", ", setAside)));
                } else if (result != null && result.passes() > before.scrub().passes()) {
                    if (!result.hasAllChecksums()) {
                        System.err.println(
                                "coterie: warning: "
                                        + id
                                        + " has rows from before an upgrade or a restore. They get"
                                        + " full checksums in the background, and were"
                                        + " compared with their indexes instead");
                    }
                    console.line(
                            "%s is whole: %s rows checked, %s repaired"
                                    .formatted(id, result.rows(), result.corrupt()));
                    return;
                }
            }
        }
        throw new ProblemException(
                "failed: the scrub of " + id + " has ended early; see 'coterie status'");
    }

    /** Returns null if the member has stopped meanwhile. */
    private static @Nullable ScrubStatus runPass(ApiClient node) throws InterruptedException {
        try {
            ScrubStatus status =
                    node.request("POST", PATH, Map.of(), new byte[0]).as(ScrubStatus.class);
            while (status.running()) {
                Thread.sleep(POLL_INTERVAL);
                status = node.get(PATH).as(ScrubStatus.class);
            }
            return status;
        } catch (RequestException e) {
            rethrowClientError(e);
            return null;
        }
    }

    /** Polls the member until the function finds no problem, or the same one for too long. */
    private NodeDocument await(
            String id, ApiClient node, Function<NodeDocument, Optional<String>> findProblem)
            throws InterruptedException {
        String previous = "";
        long changedNanos = System.nanoTime();
        while (true) {
            NodeDocument report = fetch(node);
            String problem = "does not respond; see its log";
            if (report != null) {
                Optional<String> found = findProblem.apply(report);
                if (found.isEmpty()) {
                    return report;
                }
                problem = found.get();
            }
            if (!problem.equals(previous)) {
                System.err.println(id + " " + problem);
                previous = problem;
                changedNanos = System.nanoTime();
            } else if (System.nanoTime() - changedNanos >= repairTimeout.toNanos()) {
                Losses lost = report == null ? Losses.NONE : report.scrub().lost();
                throw new ProblemException(
                        "failed: "
                                + id
                                + " "
                                + problem
                                + (lost.count() == 0 ? "" : "; it " + describe(lost)));
            }
            Thread.sleep(POLL_INTERVAL);
        }
    }

    private static String describe(Losses lost) {
        return "has lost "
                + lost.describe()
                + " to corruption; see docs/failures.md#lost-keys-and-ranges";
    }

    private static @Nullable NodeDocument fetch(ApiClient node) {
        try {
            return node.get("/v1/node").as(NodeDocument.class);
        } catch (RequestException e) {
            rethrowClientError(e);
            return null;
        }
    }

    private static void rethrowClientError(RequestException e) {
        if (e.isClientError()) {
            throw e;
        }
    }

    private static Optional<String> outage(NodeDocument node) {
        return node.corruption().shards().stream()
                .findFirst()
                .map(shard -> "has a corrupt " + shard.file() + ": " + shard.problem())
                .or(() ->
                        node.ready()
                                ? Optional.empty()
                                : Optional.of("is starting, stopping or cut off"));
    }

    private static Optional<String> pendingRepair(NodeDocument node) {
        long rows = node.scrub().unrepaired();
        long partitions =
                node.unverified().stream()
                        .filter(entry -> entry.target().equals(node.id()))
                        .count();
        partitions = Math.max(partitions, node.strong().status().learningPartitions());
        Optional<String> backlog =
                rows + partitions == 0
                        ? Optional.empty()
                        : Optional.of(
                                "has %s corrupt rows to repair, and %s partitions to refill"
                                        .formatted(rows, partitions));
        return outage(node).or(() -> backlog);
    }
}

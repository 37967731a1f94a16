package coterie.benchmarks.endtoend;

import coterie.benchmarks.load.AdminProbe;
import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.load.SystemUnderTest;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** A running cluster of Coterie or etcd, in which {@link NodeEvent}s can be caused. */
record SickCluster(
        SickSystem system,
        ProcessCluster nodes,
        SystemUnderTest servers,
        AdminProbe probe,
        SickDisk disk,
        List<String> launcher) {
    private static final Duration RECOVERY_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
    private static final Duration STUTTER = Duration.ofMillis(500);

    private interface NodeCondition {
        boolean holds(int node) throws IOException, InterruptedException;
    }

    /** Returns the current leader, or a follower if the system calls for one. */
    int chooseSickNode() throws IOException, InterruptedException {
        int leader = awaitAnyNode("a leader", this::isLeader);
        return system == SickSystem.ETCD_FOLLOWER
                ? (leader + 1) % servers.endpoints().size()
                : leader;
    }

    private boolean isLeader(int node) throws IOException, InterruptedException {
        return system.isEtcd()
                ? probe.fetch(node, "/metrics", PROBE_TIMEOUT)
                        .orElse("")
                        .contains("\netcd_server_is_leader 1")
                : probe.isLeader(node);
    }

    /** Returns once the event is over, and the sick node is ready again. */
    void cause(NodeEvent event, int sick, Duration length)
            throws IOException, InterruptedException {
        Process process = nodes.processes().get(sick);
        switch (event) {
            case CALM -> Thread.sleep(length);
            case SLOW_DISK -> inject(process, SickDisk.Fault.SLOW, length);
            case HUNG_DISK -> inject(process, SickDisk.Fault.HUNG, length);
            case FAILING_DISK -> {
                inject(process, SickDisk.Fault.FAILING, length);
                nodes.kill(sick);
                nodes.restartWithoutWaiting(sick);
            }
            case STUTTER -> {
                for (long second = 0; second < length.toSeconds(); second++) {
                    freeze(process, STUTTER);
                    Thread.sleep(STUTTER);
                }
            }
            case FROZEN -> freeze(process, length);
            case RESTART -> {
                signal(process, "TERM");
                int _ = ProcessCluster.awaitExit(process, RECOVERY_TIMEOUT);
                nodes.restartWithoutWaiting(sick);
            }
            case CRASH -> {
                nodes.kill(sick);
                Thread.sleep(length);
                nodes.restartWithoutWaiting(sick);
            }
            case BACKUP -> run("backup-all", nodes.directory().resolve("backup").toString());
            case JOIN -> join();
            case LEAVE -> run("leave", "n" + nodes.processes().size(), "--wait");
        }
        int _ =
                awaitAnyNode(
                        "the sick node to be ready after " + event,
                        node ->
                                node == sick
                                        && probe.fetch(node, system.healthPath(), PROBE_TIMEOUT)
                                                .isPresent());
    }

    void join() throws IOException, InterruptedException {
        String id = nodes.join();
        int _ = awaitAnyNode(id + " to join", node -> node == 0 && probe.hasJoined(id));
    }

    private void inject(Process process, SickDisk.Fault fault, Duration length)
            throws IOException, InterruptedException {
        try (Closeable _ = disk.inject(process, fault)) {
            Thread.sleep(length);
        }
    }

    private static void freeze(Process process, Duration length)
            throws IOException, InterruptedException {
        signal(process, "STOP");
        Thread.sleep(length);
        signal(process, "CONT");
    }

    private static void signal(Process process, String name)
            throws IOException, InterruptedException {
        var _ = MeasuredCommand.run(List.of("sh", "-c", "kill -" + name + " " + process.pid()));
    }

    private void run(String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(launcher);
        command.addAll(List.of(arguments));
        command.add("--url=http://" + servers.endpoints().getFirst());
        var _ = MeasuredCommand.run(command);
    }

    private int awaitAnyNode(String awaited, NodeCondition condition)
            throws IOException, InterruptedException {
        long startNanos = System.nanoTime();
        String lastError = "";
        while (System.nanoTime() - startNanos < RECOVERY_TIMEOUT.toNanos()) {
            for (int node = 0; node < servers.endpoints().size(); node++) {
                try {
                    if (condition.holds(node)) {
                        return node;
                    }
                } catch (IOException e) {
                    lastError = ": " + e.getMessage();
                }
            }
            Thread.sleep(POLL_INTERVAL);
        }
        throw new IOException(
                "timed out after "
                        + RECOVERY_TIMEOUT.toSeconds()
                        + " s waiting for "
                        + awaited
                        + lastError);
    }
}

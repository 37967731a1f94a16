package coterie.benchmarks.endtoend;

import coterie.benchmarks.load.AdminProbe;
import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.load.SystemUnderTest;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** A running cluster, in which {@link NodeEvent}s can be caused. */
record SickCluster(ProcessCluster nodes, SystemUnderTest servers, AdminProbe probe, SickDisk disk) {
    static final String HEALTH_PATH = "/health/ready";

    private static final Duration RECOVERY_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    private interface NodeCondition {
        boolean holds(int node) throws IOException, InterruptedException;
    }

    /** Returns the leader of the metadata log. */
    int chooseSickNode() throws IOException, InterruptedException {
        return awaitAnyNode("a leader", probe::isLeader);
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
        }
        int _ =
                awaitAnyNode(
                        "the sick node to be ready after " + event,
                        node ->
                                node == sick
                                        && probe.fetch(node, HEALTH_PATH, PROBE_TIMEOUT)
                                                .isPresent());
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
        ExternalCommand.run(List.of("sh", "-c", "kill -" + name + " " + process.pid()));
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

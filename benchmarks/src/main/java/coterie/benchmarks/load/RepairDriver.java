package coterie.benchmarks.load;

import coterie.benchmarks.harness.TempDirectory;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Triggers repair work in a cluster under load, and observes how long it lasts. It polls at the
 * same rate whether or not there is any work, so that polling affects all runs equally.
 */
final class RepairDriver {
    private static final long POLL_INTERVAL_MILLIS = 100;
    private static final long TIMEOUT_NANOS = 600_000_000_000L;

    private final ProcessCluster cluster;
    private final AdminProbe probe;
    private final List<Endpoint> endpoints;
    private final int lastNode;
    private volatile NodeThreads restartedThreads = NodeThreads.NONE;
    private int polls;
    private int activePolls;
    private int rounds;

    /** Controls a {@code coterie dev} cluster, whose last node it kills and restarts. */
    RepairDriver(ProcessCluster cluster, AdminProbe probe) {
        this.cluster = cluster;
        this.probe = probe;
        this.endpoints = cluster.endpoints();
        this.lastNode = endpoints.size() - 1;
    }

    /** The nodes that are never killed, with the CPU time of the whole cluster. */
    SystemUnderTest stableNodes() {
        return cluster.firstNodes(lastNode);
    }

    /**
     * The nodes that are never killed, excluding the CPU time of the last node's threads. To
     * identify those threads, it restarts the last node and notes which threads appear.
     *
     * @throws IOException if the system does not report the CPU time of threads
     */
    SystemUnderTest stableNodesExcludingLastNodeCpu() throws IOException {
        killLastNode();
        restartLastNode();
        if (restartedThreads.tasks().isEmpty()) {
            throw new IOException("only Linux reports the CPU time of a node's threads");
        }
        SystemUnderTest nodes = stableNodes();
        CpuTimeReader cpuTime =
                new CpuTimeReader(nodes.cpuTime().pids(), () -> restartedThreads.cpuTime());
        return new SystemUnderTest(nodes.endpoints(), nodes.routing(), cpuTime);
    }

    private void killLastNode() throws IOException {
        cluster.runConsoleCommand("kill " + ProcessCluster.nodeId(lastNode), "killed ");
    }

    private void restartLastNode() throws IOException {
        long pid = cluster.processes().getFirst().pid();
        NodeThreads before = NodeThreads.of(pid);
        cluster.runConsoleCommand("start " + ProcessCluster.nodeId(lastNode), "started ");
        restartedThreads = NodeThreads.of(pid).startedSince(before);
    }

    /**
     * The repair work observed in one measurement window.
     *
     * @param activeFraction the fraction of the window in which work was in progress
     * @param hints the hints delivered in the window
     * @param rounds the anti-entropy rounds that started in the window, on all nodes together
     */
    record RepairActivity(double activeFraction, long hints, int rounds) {}

    /**
     * Kills the last node if its restart triggers the repair, and deletes its data for a refill.
     */
    void prepare(RepairWork work) throws IOException {
        if (work.needsRestart()) {
            killLastNode();
        }
        if (work == RepairWork.REFILL) {
            TempDirectory.delete(cluster.directory(lastNode));
        }
    }

    /**
     * Triggers the repair and polls it until the window ends.
     *
     * @param beginNanos when to trigger it, before the window starts
     */
    RepairActivity triggerAndObserve(RepairWork work, long beginNanos, MeasurementWindow window)
            throws IOException, InterruptedException {
        sleepUntil(beginNanos);
        if (work.needsRestart()) {
            restartLastNode();
        }
        while (System.nanoTime() < window.startNanos()) {
            poll(work);
        }
        polls = 0;
        activePolls = 0;
        rounds = 0;
        long hintsBefore = probe.pendingHintCount();
        while (System.nanoTime() < window.endNanos()) {
            poll(work);
        }
        return new RepairActivity(
                (double) activePolls / Math.max(1, polls),
                hintsBefore - probe.pendingHintCount(),
                rounds);
    }

    private void poll(RepairWork work) throws IOException, InterruptedException {
        boolean running = false;
        for (Endpoint endpoint : endpoints) {
            boolean inRound = probe.get(endpoint, "/v1/anti-entropy").path("running").asBoolean();
            if (work == RepairWork.ANTI_ENTROPY && !inRound) {
                probe.post(endpoint, "/v1/anti-entropy");
                rounds++;
            }
            running |= inRound;
        }
        long hints = probe.pendingHintCount();
        int rebuilding = probe.rebuildingTreeCount(lastNode);
        boolean refilling = probe.isRefilling(lastNode);
        polls++;
        activePolls +=
                switch (work) {
                    case QUIET -> running || hints > 0 || rebuilding > 0 || refilling ? 1 : 0;
                    case ANTI_ENTROPY -> running ? 1 : 0;
                    case HANDOFF -> hints > 0 ? 1 : 0;
                    case REBUILD -> rebuilding > 0 ? 1 : 0;
                    case REFILL -> refilling ? 1 : 0;
                };
        TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MILLIS);
    }

    /** Waits until no repair of any kind is pending or in progress. */
    void awaitIdle() throws IOException, InterruptedException {
        long deadline = System.nanoTime() + TIMEOUT_NANOS;
        while (probe.pendingHintCount() > 0
                || probe.rebuildingTreeCount(lastNode) > 0
                || probe.isRefilling(lastNode)
                || isAntiEntropyRunning()) {
            if (System.nanoTime() > deadline) {
                throw new IOException("timed out waiting for repair to finish");
            }
            TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MILLIS);
        }
    }

    private boolean isAntiEntropyRunning() throws IOException, InterruptedException {
        boolean running = false;
        for (Endpoint endpoint : endpoints) {
            running |= probe.get(endpoint, "/v1/anti-entropy").path("running").asBoolean();
        }
        return running;
    }

    private static void sleepUntil(long nanos) throws InterruptedException {
        TimeUnit.NANOSECONDS.sleep(nanos - System.nanoTime());
    }
}

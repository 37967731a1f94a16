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
    private static final long BETWEEN_LOOKS_MILLIS = 100;
    private static final long TIMEOUT_NANOS = 600_000_000_000L;

    private final ProcessCluster cluster;
    private final AdminProbe view;
    private final List<Endpoint> endpoints;
    private final int last;
    private volatile NodeThreads restarted = NodeThreads.NONE;
    private int looks;
    private int looksAtWork;
    private int rounds;

    /** Controls a {@code coterie dev} cluster, whose last node it kills and restarts. */
    RepairDriver(ProcessCluster cluster, AdminProbe view) {
        this.cluster = cluster;
        this.view = view;
        this.endpoints = cluster.endpoints();
        this.last = endpoints.size() - 1;
    }

    /** The nodes that are never killed, with the CPU time of the whole cluster. */
    SystemUnderTest staying() {
        return cluster.firstOf(last);
    }

    /**
     * The same nodes, without the CPU time of the last node's threads. These are identified as the
     * threads that start with the node, so it is restarted.
     *
     * @throws IOException if the system does not report the CPU time of threads
     */
    SystemUnderTest stayingAlone() throws IOException {
        kill();
        restart();
        if (restarted.tasks().isEmpty()) {
            throw new IOException("only Linux reports the CPU time of a node's threads");
        }
        SystemUnderTest all = staying();
        CpuTime cpuTime = new CpuTime(all.processes().pids(), () -> restarted.used());
        return new SystemUnderTest(all.endpoints(), all.routing(), cpuTime);
    }

    private void kill() throws IOException {
        cluster.console("kill " + ProcessCluster.id(last), "killed ");
    }

    private void restart() throws IOException {
        long pid = cluster.processes().getFirst().pid();
        NodeThreads before = NodeThreads.of(pid);
        cluster.console("start " + ProcessCluster.id(last), "started ");
        restarted = NodeThreads.of(pid).since(before);
    }

    /**
     * The repair work observed in one measurement window.
     *
     * @param share the fraction of the window in which work was in progress
     * @param hints the hints delivered in the window
     * @param rounds the anti-entropy rounds that started in the window, on all nodes together
     */
    record Seen(double share, long hints, int rounds) {}

    /** Takes a node away, if the work begins with its return. */
    void prepare(RepairWork work) throws IOException {
        if (work.needsReturn()) {
            kill();
        }
        if (work == RepairWork.REFILL) {
            TempDirectory.delete(cluster.directory(last));
        }
    }

    /**
     * Begins the work and watches it until the window is over.
     *
     * @param beginNanos when to begin, before the window
     */
    Seen conduct(RepairWork work, long beginNanos, MeasurementWindow window)
            throws IOException, InterruptedException {
        sleepUntil(beginNanos);
        if (work.needsReturn()) {
            restart();
        }
        while (System.nanoTime() < window.startNanos()) {
            look(work);
        }
        looks = 0;
        looksAtWork = 0;
        rounds = 0;
        long before = view.hints();
        while (System.nanoTime() < window.endNanos()) {
            look(work);
        }
        return new Seen((double) looksAtWork / Math.max(1, looks), before - view.hints(), rounds);
    }

    private void look(RepairWork work) throws IOException, InterruptedException {
        boolean running = false;
        for (Endpoint endpoint : endpoints) {
            boolean inRound = view.get(endpoint, "/v1/anti-entropy").path("running").asBoolean();
            if (work == RepairWork.ANTI_ENTROPY && !inRound) {
                view.post(endpoint, "/v1/anti-entropy");
                rounds++;
            }
            running |= inRound;
        }
        long hints = view.hints();
        int rebuilding = view.rebuildingTrees(last);
        boolean refilling = view.isRefilling(last);
        looks++;
        looksAtWork +=
                switch (work) {
                    case QUIET -> running || hints > 0 || rebuilding > 0 || refilling ? 1 : 0;
                    case ANTI_ENTROPY -> running ? 1 : 0;
                    case HANDOFF -> hints > 0 ? 1 : 0;
                    case REBUILD -> rebuilding > 0 ? 1 : 0;
                    case REFILL -> refilling ? 1 : 0;
                };
        TimeUnit.MILLISECONDS.sleep(BETWEEN_LOOKS_MILLIS);
    }

    /** Waits until nothing is left to mend. */
    void settle() throws IOException, InterruptedException {
        long deadline = System.nanoTime() + TIMEOUT_NANOS;
        while (view.hints() > 0
                || view.rebuildingTrees(last) > 0
                || view.isRefilling(last)
                || isInRound()) {
            if (System.nanoTime() > deadline) {
                throw new IOException("the cluster does not come to rest");
            }
            TimeUnit.MILLISECONDS.sleep(BETWEEN_LOOKS_MILLIS);
        }
    }

    private boolean isInRound() throws IOException, InterruptedException {
        boolean running = false;
        for (Endpoint endpoint : endpoints) {
            running |= view.get(endpoint, "/v1/anti-entropy").path("running").asBoolean();
        }
        return running;
    }

    private static void sleepUntil(long nanos) throws InterruptedException {
        TimeUnit.NANOSECONDS.sleep(nanos - System.nanoTime());
    }
}

package coterie.simulator.cluster;

import coterie.replication.purge.TombstoneCollector;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.simulator.check.Rule;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.TreeMap;

/**
 * Judges whether a snapshot had to be refused, by the simulation's true time and without reading
 * what any node has recorded.
 *
 * <p>A machine is current as of a write after which it ran undisturbed for long enough to save
 * that. A refusal is needless if every purged tombstone was stored before then.
 */
final class RefusalOracle {
    private static final long SAMPLE_NANOS = 250 * Scenario.MILLIS;

    /** The interval between checkpoints, and time to save one. */
    private static final long SAVE_NANOS = 12_000 * Scenario.MILLIS;

    /** The clocks drift, and are converted with a limited resolution. */
    private static final long TOLERANCE_NANOS = 3_000 * Scenario.MILLIS;

    private static final class Progress {
        private final Deque<Long> unsavedWriteNanos = new ArrayDeque<>();
        private Object process = new Object();
        private long commits;
        private long currentNanos;
    }

    private final SimulatedCluster cluster;
    private final Map<NodeId, Progress> progressByNode = new TreeMap<>();

    RefusalOracle(SimulatedCluster cluster) {
        this.cluster = cluster;
        samplePeriodically();
    }

    private void samplePeriodically() {
        cluster.machines().forEach(this::sample);
        cluster.scheduler().after(SAMPLE_NANOS, "the refusal oracle", this::samplePeriodically);
    }

    private void sample(Machine machine) {
        Progress progress = progressByNode.computeIfAbsent(machine.id(), _ -> new Progress());
        SimulatedProcess process = machine.process();
        long nowNanos = cluster.scheduler().now();
        if (machine.hasLostDataSince(progress.currentNanos)) {
            progress.currentNanos = 0;
        }
        if (process == null) {
            return;
        }
        long commits =
                process.shards().stream()
                        .mapToLong(shard -> shard.engine().lastCommitNumber())
                        .sum();
        if (process != progress.process || isDisturbed(machine, process)) {
            progress.unsavedWriteNanos.clear();
        } else if (commits > progress.commits) {
            progress.unsavedWriteNanos.add(nowNanos - SAMPLE_NANOS);
        }
        progress.process = process;
        progress.commits = commits;
        Deque<Long> writes = progress.unsavedWriteNanos;
        while (!writes.isEmpty() && nowNanos - writes.getFirst() > SAVE_NANOS) {
            progress.currentNanos = writes.removeFirst();
        }
    }

    private boolean isDisturbed(Machine machine, SimulatedProcess process) {
        Membership membership = cluster.metadataChecker().latestMetadata().membership();
        return !process.isServing()
                || machine.isStopping()
                || machine.awaitsRollbackCheck()
                || machine.disks().hintCount() > 0
                || process.stalledUntilNanos() > cluster.scheduler().now() - SAMPLE_NANOS
                || cluster.network().isPartitioned()
                || (cluster.processes().size() == 1 && membership.states().size() > 1)
                || membership.pendingChange() != null
                || !membership.pendingDrops().isEmpty();
    }

    /** The time as of which a snapshot that is taken now is certainly current, or 0. */
    long currentNanos(Machine machine) {
        sample(machine);
        long graceMillis =
                TombstoneCollector.graceMillis(cluster.scenario().repairConfig().repair());
        // A hint may hold a value from when its request began.
        long hintNanos = machine.disks().hintCount() > 0 ? graceMillis * Scenario.MILLIS : 0;
        return Math.max(0, progressByNode.get(machine.id()).currentNanos - hintNanos);
    }

    /**
     * @param currentNanos what {@link #currentNanos} returned for the machine's snapshot
     */
    void requireEvidence(Machine machine, long currentNanos) {
        long purgedNanos = cluster.purges().youngestPurgedNanos();
        cluster.violations()
                .require(
                        !machine.isRefusedForMissedPurge()
                                || (purgedNanos >= 0
                                        && purgedNanos >= currentNanos - TOLERANCE_NANOS),
                        Rule.NO_FALSE_ACCUSATION,
                        "%s is refused needlessly: it was current at %s ms, and %s"
                                .formatted(
                                        machine.id(),
                                        currentNanos / Scenario.MILLIS,
                                        purgedNanos < 0
                                                ? "nothing was purged"
                                                : "the purged tombstones are from up to %s ms"
                                                        .formatted(purgedNanos / Scenario.MILLIS)));
    }
}

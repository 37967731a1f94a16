package coterie.replication.transfer;

import coterie.cluster.environment.JobQueue;
import coterie.cluster.shard.ShardContext;
import coterie.replication.replica.CorruptRecords;
import coterie.ring.PartitionId;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * Schedules the handover of records that this shard should not hold. It hands over everything
 * before the node leaves. After a ring change, it hands over and drops the records that moved to
 * other nodes.
 *
 * <p>When nothing is known to remain, it still checks the tree roots occasionally. An old write may
 * arrive late, and a leftover record could later reappear after the other nodes have purged its
 * tombstone.
 */
final class HandoverScheduler {

    /** The maximum number of partitions that are handed over concurrently. */
    static final int MAX_RUNNING = 4;

    static final long RECHECK_INTERVAL_NANOS = 60_000_000_000L;

    private final ShardContext shard;
    private final CorruptRecords corruptRecords;
    private final List<PartitionId> partitions;
    private final Runnable onProgress;
    private final NavigableSet<PartitionId> remaining = new TreeSet<>();
    private final JobQueue<Handover, Boolean> jobs;

    /**
     * @param onProgress runs whenever a partition's handover completes
     */
    HandoverScheduler(
            ShardContext shard,
            CorruptRecords corruptRecords,
            List<PartitionId> partitions,
            Runnable onProgress) {
        this.shard = shard;
        this.corruptRecords = corruptRecords;
        this.partitions = partitions;
        this.onProgress = onProgress;
        this.jobs =
                new JobQueue<>(
                        shard.environment(), MAX_RUNNING, Handover::attempt, this::onAttemptEnded);
        partitions.stream().filter(this::mayHaveSurplusRecords).forEach(remaining::add);
    }

    void start() {
        onRingChanged();
        scheduleRecheck();
    }

    /** Restarts all handovers for the new epoch. */
    void onRingChanged() {
        jobs.clear();
        remaining.clear();
        partitions.stream().filter(this::mayHaveSurplusRecords).forEach(remaining::add);
        boolean isSettled = !shard.rings().topology().isChanging();
        if (isSettled || isHandingOver()) {
            for (PartitionId partition : List.copyOf(remaining)) {
                jobs.add(new Handover(shard, corruptRecords, partition, isSettled));
            }
        }
    }

    /** Whether this node is leaving, and must hand over its data first. */
    boolean isHandingOver() {
        return shard.placement().isHandingOver();
    }

    /** Whether the cluster is waiting for this node to drop data that it no longer replicates. */
    boolean isDropping() {
        return shard.rings().metadata().membership().pendingDrops().containsKey(shard.self());
    }

    /** The number of partitions that may still have records to hand over or drop. */
    int remainingPartitions() {
        return remaining.size();
    }

    private boolean mayHaveSurplusRecords(PartitionId partition) {
        return shard.placement().readReplicas(partition).position(shard.self()) > 0;
    }

    private void scheduleRecheck() {
        shard.environment()
                .schedule(
                        RECHECK_INTERVAL_NANOS,
                        () -> {
                            for (PartitionId partition : partitions) {
                                if (!shard.rings().topology().isChanging()
                                        && mayHaveSurplusRecords(partition)
                                        && remaining.add(partition)) {
                                    jobs.add(new Handover(shard, corruptRecords, partition, true));
                                }
                            }
                            scheduleRecheck();
                        });
    }

    private void onAttemptEnded(Handover handover, boolean isComplete) {
        if (isComplete) {
            remaining.remove(handover.partition());
            onProgress.run();
        } else {
            jobs.addAfter(handover.nextPauseNanos(), handover);
        }
    }
}

package coterie.replication.repair.transfer;

import coterie.replication.quorum.replica.Completeness;
import coterie.replication.shard.JobQueue;
import coterie.replication.shard.ShardContext;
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

    /** The most partitions that are gone through at a time. */
    static final int MAX_RUNNING = 4;

    /** After which it looks again. */
    static final long LOOK_NANOS = 60_000_000_000L;

    private final ShardContext shard;
    private final Completeness completeness;
    private final List<PartitionId> partitions;
    private final Runnable progress;
    private final NavigableSet<PartitionId> left = new TreeSet<>();
    private final JobQueue<Handover, Boolean> jobs;

    /**
     * @param partitions those of the shard
     * @param progress is run when there is less left
     */
    HandoverScheduler(
            ShardContext shard,
            Completeness completeness,
            List<PartitionId> partitions,
            Runnable progress) {
        this.shard = shard;
        this.completeness = completeness;
        this.partitions = partitions;
        this.progress = progress;
        this.jobs =
                new JobQueue<>(shard.environment(), MAX_RUNNING, Handover::attempt, this::ended);
        partitions.stream().filter(this::mayHoldTooMuch).forEach(left::add);
    }

    /** Begins to work. */
    void start() {
        ringChanged();
        lookAgain();
    }

    /** The shard goes by another epoch: all begins again. */
    void ringChanged() {
        jobs.clear();
        left.clear();
        partitions.stream().filter(this::mayHoldTooMuch).forEach(left::add);
        boolean isSettled = !shard.rings().topology().isChanging();
        if (isSettled || isHandingOver()) {
            for (PartitionId partition : List.copyOf(left)) {
                jobs.add(new Handover(shard, completeness, partition, isSettled));
            }
        }
    }

    /** Whether something is to be handed over before this node may go. */
    boolean isHandingOver() {
        return shard.holders().isHandingOver();
    }

    /** Whether the cluster waits for this node to drop something. */
    boolean isDropping() {
        return shard.rings().agreed().membership().dropping().containsKey(shard.self());
    }

    /** How many partitions may hold something that is to be handed over, or dropped. */
    int left() {
        return left.size();
    }

    private boolean mayHoldTooMuch(PartitionId partition) {
        return Handover.placeOf(shard, partition) > 0;
    }

    private void lookAgain() {
        shard.environment()
                .after(
                        LOOK_NANOS,
                        () -> {
                            for (PartitionId partition : partitions) {
                                if (!shard.rings().topology().isChanging()
                                        && mayHoldTooMuch(partition)
                                        && left.add(partition)) {
                                    jobs.add(new Handover(shard, completeness, partition, true));
                                }
                            }
                            lookAgain();
                        });
    }

    private void ended(Handover handover, boolean nothingLeft) {
        if (nothingLeft) {
            left.remove(handover.partition());
            progress.run();
        } else {
            jobs.addAfter(handover.nextPauseNanos(), handover);
        }
    }
}

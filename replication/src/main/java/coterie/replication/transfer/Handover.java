package coterie.replication.transfer;

import coterie.cluster.environment.BackgroundBudget;
import coterie.cluster.environment.Backoff;
import coterie.cluster.shard.PageWindow;
import coterie.cluster.shard.ShardContext;
import coterie.replication.replica.CorruptRecords;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.Page;
import coterie.storage.scan.Scan;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Hands over the surplus records of one partition: those whose N is too small to include this
 * node's position in the preference list. It ensures that all their replicas have them, and then
 * drops them if requested.
 *
 * <p>A corrupt or unverified record is recovered first, because its N is unknown.
 */
final class Handover {

    /** The page limits, in records and in bytes. */
    static final int PAGE_RECORDS = 128;

    static final long PAGE_BYTES = 512L << 10;

    private static final Backoff RETRY_BACKOFF = new Backoff(500_000_000L, 10_000_000_000L);

    /** A slower backoff for unverified records, whose recovery needs all replicas to respond. */
    private static final Backoff UNVERIFIED_RETRY_BACKOFF =
            new Backoff(500_000_000L, HandoverScheduler.RECHECK_INTERVAL_NANOS);

    private final ShardContext shard;
    private final CorruptRecords corruptRecords;
    private final PartitionId partition;
    private final boolean shouldDrop;
    private final Epoch epoch;
    private final int position;

    /** The last key of the pages that are done, or null at the start of the partition. */
    private @Nullable Key doneUpTo;

    private boolean needsRescan;
    private boolean hasUnverifiedRecords;
    private int failures;

    /**
     * @param shouldDrop whether to drop the records after the handover
     */
    Handover(
            ShardContext shard,
            CorruptRecords corruptRecords,
            PartitionId partition,
            boolean shouldDrop) {
        this.shard = shard;
        this.corruptRecords = corruptRecords;
        this.partition = partition;
        this.shouldDrop = shouldDrop;
        this.epoch = shard.epoch();
        this.position = shard.placement().readReplicas(partition).position(shard.self());
    }

    PartitionId partition() {
        return partition;
    }

    /** Counts a failed attempt, and returns the pause before the next. */
    long nextPauseNanos() {
        return (hasUnverifiedRecords ? UNVERIFIED_RETRY_BACKOFF : RETRY_BACKOFF)
                .jitteredDelayNanos(failures++, shard.environment().random());
    }

    /**
     * Resumes where the last attempt ended.
     *
     * @param listener receives whether the handover is complete
     */
    void attempt(Consumer<Boolean> listener) {
        if (!shouldDrop && corruptRecords.hasUnsharedLoss(partition)) {
            listener.accept(false);
            return;
        }
        if (doneUpTo != null) {
            scan(listener);
            return;
        }
        needsRescan = false;
        hasUnverifiedRecords = false;
        shard.engine()
                .provesMinReplicaCount(
                        partition,
                        position + 1,
                        hasNoSurplus -> {
                            if (hasNoSurplus) {
                                listener.accept(true);
                            } else {
                                scan(listener);
                            }
                        });
    }

    private boolean isEpochCurrent() {
        return shard.epoch().equals(epoch);
    }

    private void scan(Consumer<Boolean> listener) {
        PageWindow.<Scan.Entry, Key>scanAlone(
                shard,
                _ -> new Scan(partition, doneUpTo, PAGE_RECORDS, PAGE_BYTES),
                this::isEpochCurrent,
                (page, next) ->
                        handOver(page, next.andThen(_ -> doneUpTo = page.resumeAfter()), listener),
                () -> {
                    if (isEpochCurrent() && needsRescan) {
                        // Dropping is complete only when a full pass finds no surplus records.
                        attempt(listener);
                    } else {
                        listener.accept(isEpochCurrent() && !hasUnverifiedRecords);
                    }
                });
    }

    private void handOver(
            Page<Scan.Entry, Key> page, LongConsumer next, Consumer<Boolean> listener) {
        List<PageHandover.SurplusRecord> surplus = new ArrayList<>();
        for (Scan.Entry entry : page.entries()) {
            if (entry.lookup() instanceof RecordLookup.Found(StoredRecord record)
                    && record.replicaCount() <= position) {
                if (shouldDrop && !record.verified()) {
                    hasUnverifiedRecords = true;
                    corruptRecords.recoverRecord(entry.key());
                } else {
                    surplus.add(new PageHandover.SurplusRecord(entry.key(), record));
                }
            } else if (entry.lookup() instanceof RecordLookup.Corrupt) {
                hasUnverifiedRecords = true;
                corruptRecords.recoverRecord(entry.key());
            }
        }
        long waitNanos = shard.budget().spend(BackgroundBudget.readCostBytes(page));
        if (surplus.isEmpty()) {
            next.accept(waitNanos);
            return;
        }
        Consumer<PageHandover.Outcome> onOutcome =
                outcome -> {
                    if (outcome == PageHandover.Outcome.FAILED) {
                        listener.accept(false);
                    } else {
                        needsRescan |= shouldDrop;
                        failures = 0;
                        next.accept(shard.budget().spend(0));
                    }
                };
        new PageHandover(shard, partition, surplus, shouldDrop, onOutcome).start();
    }
}

package coterie.replication.repair.transfer;

import coterie.replication.quorum.replica.Completeness;
import coterie.replication.shard.BackgroundBudget;
import coterie.replication.shard.Backoff;
import coterie.replication.shard.PageLoop;
import coterie.replication.shard.ShardContext;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.Page;
import coterie.storage.RecordLookup;
import coterie.storage.Scan;
import coterie.storage.StoredRecord;
import coterie.storage.merkle.TreeQuery;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Hands over the records of one partition that this node should not hold: those with too few copies
 * to reach its position in the preference list. It ensures that all their replicas have them, and
 * then drops them if requested.
 *
 * <p>An unreadable record stays, because its replicas are unknown and it counts in no quorum. An
 * unverified replacement for such a record also stays. Its replication factor is unknown, and
 * without it the node would not know that it has lost data.
 */
final class Handover {

    /** The most records, and bytes of them, of one step. */
    static final int PAGE_RECORDS = 128;

    static final long PAGE_BYTES = 512L << 10;

    private static final Backoff RETRIES = new Backoff(500_000_000L, 10_000_000_000L);

    /** For a record that stays until it is verified, which takes all replicas. */
    private static final Backoff UNVERIFIED_RETRIES =
            new Backoff(500_000_000L, HandoverScheduler.LOOK_NANOS);

    private final ShardContext shard;
    private final Completeness completeness;
    private final PartitionId partition;
    private final boolean drops;
    private final Epoch epoch;
    private final int place;
    private final PageLoop<Scan.Entry> pages;
    private boolean isAgain;
    private boolean isUnsure;
    private int failures;

    /**
     * @param drops whether the records are dropped in the end
     */
    Handover(ShardContext shard, Completeness completeness, PartitionId partition, boolean drops) {
        this.shard = shard;
        this.completeness = completeness;
        this.partition = partition;
        this.drops = drops;
        this.epoch = shard.epoch();
        this.place = placeOf(shard, partition);
        this.pages =
                new PageLoop<>(
                        shard,
                        after -> new Scan(partition, after, PAGE_RECORDS, PAGE_BYTES),
                        this::isCurrent);
    }

    /** The place of this node by the ring of reads, or one behind the last. */
    static int placeOf(ShardContext shard, PartitionId partition) {
        List<NodeId> now = shard.holders().now(partition);
        int place = now.indexOf(shard.self());
        return place < 0 ? StoredRecord.MAX_COPIES : place;
    }

    PartitionId partition() {
        return partition;
    }

    /** Counts a failed attempt, and returns the pause before the next. */
    long nextPauseNanos() {
        return (isUnsure ? UNVERIFIED_RETRIES : RETRIES)
                .nanos(failures++, shard.environment().random());
    }

    /**
     * Goes on from where the last attempt ended.
     *
     * @param listener hears at its end whether nothing is left
     */
    void attempt(Consumer<Boolean> listener) {
        if (pages.position() != null) {
            scan(listener);
            return;
        }
        isAgain = false;
        isUnsure = false;
        shard.engine()
                .tree(
                        TreeQuery.root(partition, 1),
                        all ->
                                shard.engine()
                                        .tree(
                                                TreeQuery.root(partition, place + 1),
                                                own -> {
                                                    boolean isNone =
                                                            all != null
                                                                    && own != null
                                                                    && all.trusted()
                                                                    && own.trusted()
                                                                    && all.own().equals(own.own());
                                                    if (isNone) {
                                                        listener.accept(true);
                                                    } else {
                                                        scan(listener);
                                                    }
                                                }));
    }

    private boolean isCurrent() {
        return shard.epoch().equals(epoch);
    }

    private void scan(Consumer<Boolean> listener) {
        pages.run(
                (page, next) -> handOver(page, next, listener),
                () -> {
                    if (isCurrent() && isAgain) {
                        // What was dropped is gone when a look through all of it finds nothing.
                        attempt(listener);
                    } else {
                        listener.accept(isCurrent() && !isUnsure);
                    }
                });
    }

    private void handOver(
            Page<Scan.Entry, Key> page, LongConsumer next, Consumer<Boolean> listener) {
        List<HandoverPage.One> beyond = new ArrayList<>();
        for (Scan.Entry entry : page.entries()) {
            if (entry.held() instanceof RecordLookup.Found(StoredRecord record)
                    && record.copies() <= place) {
                if (drops && !record.verified()) {
                    isUnsure = true;
                    completeness.verify(entry.key());
                } else {
                    beyond.add(new HandoverPage.One(entry.key(), record));
                }
            }
        }
        long wait = shard.budget().spend(BackgroundBudget.costBytes(page));
        if (beyond.isEmpty()) {
            next.accept(wait);
            return;
        }
        Consumer<HandoverPage.Outcome> ended =
                outcome -> {
                    if (outcome == HandoverPage.Outcome.FAILED) {
                        listener.accept(false);
                    } else {
                        isAgain |= drops;
                        failures = 0;
                        next.accept(shard.budget().spend(0));
                    }
                };
        new HandoverPage(shard, partition, beyond, drops, ended).start();
    }
}

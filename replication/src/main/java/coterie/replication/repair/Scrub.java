package coterie.replication.repair;

import coterie.replication.quorum.replica.DataLossTracker;
import coterie.replication.shard.BackgroundBudget;
import coterie.replication.shard.Event;
import coterie.replication.shard.PartitionScanner;
import coterie.replication.shard.ShardContext;
import coterie.ring.HashRange;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.Page;
import coterie.storage.Scan;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Periodically reads every record, slowly, to detect corruption while the other replicas still have
 * the data. It has a record repaired from them if it fails its checksum, or is still unverified
 * after an earlier failure.
 *
 * <p>While clients keep the shard busy, it runs only fast enough for one pass a day. If the store
 * is larger than memory, it competes with clients for the disk and the page cache.
 */
public final class Scrub {

    /** How much it reads in a second at the most. */
    static final long MAX_BYTES_PER_SECOND = 4L << 20;

    /** How much it reads in a second at the least, where the budget allows it. */
    static final long MIN_BYTES_PER_SECOND = 128L << 10;

    /** From the beginning of one pass to that of the next, unless it takes longer. */
    static final long DAY_NANOS = 86_400_000_000_000L;

    /**
     * From the start of the process to the first pass, at the most: what rotted while the node was
     * down should not wait for long, but a node that starts has other things to do first.
     */
    static final long MAX_INITIAL_DELAY_NANOS = 60_000_000_000L;

    private static final int PAGE_RECORDS = 256;
    private static final long PAGE_BYTES = 256L << 10;
    private static final long SECOND_NANOS = 1_000_000_000L;

    private final ShardContext shard;
    private final DataLossTracker dataLossTracker;
    private final List<PartitionId> partitions;
    private long passStartNanos;
    private volatile ScrubStatus status = new ScrubStatus(0, 0, 0);

    /**
     * @param partitions those of the shard
     */
    public Scrub(
            ShardContext shard, DataLossTracker dataLossTracker, List<PartitionId> partitions) {
        this.shard = shard;
        this.dataLossTracker = dataLossTracker;
        this.partitions = new ArrayList<>(partitions);
    }

    /**
     * Begins its first pass before long, and anywhere: a node that is often started again would
     * never reach its last partitions.
     */
    public void start() {
        long pauseNanos = shard.environment().random().nextLong(MAX_INITIAL_DELAY_NANOS);
        Collections.rotate(partitions, Math.floorMod(pauseNanos, Math.max(1, partitions.size())));
        shard.environment().schedule(pauseNanos, this::beginPass);
    }

    private void beginPass() {
        passStartNanos = shard.environment().nanos();
        scrubPartitionsFrom(0);
    }

    /** Reads the partitions from this index on. */
    private void scrubPartitionsFrom(int index) {
        if (index == partitions.size()) {
            status = new ScrubStatus(status.passes() + 1, status.records(), status.corrupt());
            long elapsedNanos = shard.environment().nanos() - passStartNanos;
            shard.environment().schedule(Math.max(0, DAY_NANOS - elapsedNanos), this::beginPass);
            return;
        }
        PartitionId partition = partitions.get(index);
        HashRange range = shard.rings().readRing().partitioner().range(partition);
        PartitionScanner<Scan.Entry> pages =
                new PartitionScanner<>(
                        shard,
                        after -> new Scan(partition, after, PAGE_RECORDS, PAGE_BYTES),
                        () -> true);
        pages.run(
                (page, next) ->
                        next.accept(
                                check(
                                        page,
                                        fractionBetween(
                                                range, pages.position(), page.resumeAfter()))),
                () -> scrubPartitionsFrom(index + 1));
    }

    /** Checks a page that is this share of its partition, and returns the pause after it. */
    private long check(Page<Scan.Entry, Key> page, double partitionFraction) {
        int corrupt = 0;
        for (Scan.Entry entry : page.entries()) {
            if (!entry.lookup().verified()) {
                corrupt++;
                shard.recordEvent(Event.SCRUB_FOUND_CORRUPTION);
                dataLossTracker.recoverRecord(entry.key());
            }
        }
        status =
                new ScrubStatus(
                        status.passes(),
                        status.records() + page.entries().size(),
                        status.corrupt() + corrupt);
        long bytes = BackgroundBudget.readCostBytes(page);
        long pauseNanos =
                pageDurationNanos(
                        bytes,
                        shard.budget().isShardBusy() ? partitionFraction / partitions.size() : 0);
        return Math.max(pauseNanos, shard.budget().spend(bytes));
    }

    /**
     * The share of a partition's records that lies between two keys, or from its beginning, or to
     * its end. Records stand in the order of their hashes, which spread evenly.
     */
    static double fractionBetween(HashRange range, @Nullable Key from, @Nullable Key to) {
        long first = from == null ? range.first() : from.hash();
        long last = to == null ? range.last() : to.hash();
        return (double) ((last - first) >>> 1) / ((range.last() - range.first()) >>> 1);
    }

    /** How long a step of so many bytes is to take that may have this share of a day. */
    static long pageDurationNanos(long bytes, double dayFraction) {
        return Math.clamp(
                (long) (dayFraction * DAY_NANOS),
                bytes * SECOND_NANOS / MAX_BYTES_PER_SECOND,
                bytes * SECOND_NANOS / MIN_BYTES_PER_SECOND);
    }

    /** How far it has come; from any thread. */
    public ScrubStatus status() {
        return status;
    }
}

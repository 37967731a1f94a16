package coterie.replication.repair;

import coterie.replication.quorum.replica.LostWritesTracker;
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
 * the data. A record is recovered from them if it fails its checksum, or is still unverified after
 * an earlier failure.
 *
 * <p>While clients keep the shard busy, the scrub runs only fast enough for one pass a day. If the
 * store is larger than memory, it competes with clients for the disk and the page cache.
 */
public final class Scrub {

    static final long MAX_BYTES_PER_SECOND = 4L << 20;

    /** The minimum read rate, unless the background budget is lower. */
    static final long MIN_BYTES_PER_SECOND = 128L << 10;

    /** The interval between the starts of two passes, unless a pass takes longer. */
    static final long DAY_NANOS = 86_400_000_000_000L;

    /**
     * The first pass starts soon, to find corruption from the node's downtime, but leaves time for
     * other start-up work.
     */
    static final long MAX_INITIAL_DELAY_NANOS = 60_000_000_000L;

    private static final int PAGE_RECORDS = 256;
    private static final long PAGE_BYTES = 256L << 10;
    private static final long SECOND_NANOS = 1_000_000_000L;

    private final ShardContext shard;
    private final LostWritesTracker lostWritesTracker;
    private final List<PartitionId> partitions;
    private long passStartNanos;
    private volatile ScrubStatus status = new ScrubStatus(0, 0, 0);

    public Scrub(
            ShardContext shard, LostWritesTracker lostWritesTracker, List<PartitionId> partitions) {
        this.shard = shard;
        this.lostWritesTracker = lostWritesTracker;
        this.partitions = new ArrayList<>(partitions);
    }

    /**
     * Schedules the first pass. It starts at a random partition, because a node that restarts often
     * would otherwise never reach its last partitions.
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

    /** Checks a page, and returns the pause after it in nanoseconds. */
    private long check(Page<Scan.Entry, Key> page, double partitionFraction) {
        int corrupt = 0;
        for (Scan.Entry entry : page.entries()) {
            if (!entry.lookup().verified()) {
                corrupt++;
                shard.recordEvent(Event.SCRUB_FOUND_CORRUPTION);
                lostWritesTracker.recoverRecord(entry.key());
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
     * Estimates the fraction of a partition's records between two keys, where null means the
     * partition's start or end. Records are ordered by hash, and hashes are uniformly distributed.
     */
    static double fractionBetween(HashRange range, @Nullable Key from, @Nullable Key to) {
        long first = from == null ? range.first() : from.hash();
        long last = to == null ? range.last() : to.hash();
        return (double) ((last - first) >>> 1) / ((range.last() - range.first()) >>> 1);
    }

    /**
     * Returns the time to spend on a page: its fraction of a day, limited by the minimum and
     * maximum rates.
     */
    static long pageDurationNanos(long bytes, double dayFraction) {
        return Math.clamp(
                (long) (dayFraction * DAY_NANOS),
                bytes * SECOND_NANOS / MAX_BYTES_PER_SECOND,
                bytes * SECOND_NANOS / MIN_BYTES_PER_SECOND);
    }

    /** Thread-safe. */
    public ScrubStatus status() {
        return status;
    }
}

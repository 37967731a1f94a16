package coterie.replication.repair;

import coterie.replication.quorum.replica.Completeness;
import coterie.replication.shard.BackgroundBudget;
import coterie.replication.shard.Event;
import coterie.replication.shard.PageLoop;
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
    static final long BYTES_PER_SECOND = 4L << 20;

    /** How much it reads in a second at the least, where the budget allows it. */
    static final long MIN_BYTES_PER_SECOND = 128L << 10;

    /** From the beginning of one pass to that of the next, unless it takes longer. */
    static final long DAY_NANOS = 86_400_000_000_000L;

    /**
     * From the start of the process to the first pass, at the most: what rotted while the node was
     * down should not wait for long, but a node that starts has other things to do first.
     */
    static final long FIRST_PAUSE_NANOS = 60_000_000_000L;

    private static final int STEP_RECORDS = 256;
    private static final long STEP_BYTES = 256L << 10;
    private static final long SECOND_NANOS = 1_000_000_000L;

    private final ShardContext shard;
    private final Completeness completeness;
    private final List<PartitionId> partitions;
    private long passBegunNanos;
    private volatile ScrubStatus status = new ScrubStatus(0, 0, 0);

    /**
     * @param partitions those of the shard
     */
    public Scrub(ShardContext shard, Completeness completeness, List<PartitionId> partitions) {
        this.shard = shard;
        this.completeness = completeness;
        this.partitions = new ArrayList<>(partitions);
    }

    /**
     * Begins its first pass before long, and anywhere: a node that is often started again would
     * never reach its last partitions.
     */
    public void start() {
        long pauseNanos = shard.environment().random().nextLong(FIRST_PAUSE_NANOS);
        Collections.rotate(partitions, Math.floorMod(pauseNanos, Math.max(1, partitions.size())));
        shard.environment().after(pauseNanos, this::beginPass);
    }

    private void beginPass() {
        passBegunNanos = shard.environment().nanos();
        scrub(0);
    }

    /** Reads the partitions from this index on. */
    private void scrub(int index) {
        if (index == partitions.size()) {
            status = new ScrubStatus(status.passes() + 1, status.records(), status.damaged());
            long tookNanos = shard.environment().nanos() - passBegunNanos;
            shard.environment().after(Math.max(0, DAY_NANOS - tookNanos), this::beginPass);
            return;
        }
        PartitionId partition = partitions.get(index);
        HashRange range = shard.rings().reads().partitioner().range(partition);
        PageLoop<Scan.Entry> pages =
                new PageLoop<>(
                        shard,
                        after -> new Scan(partition, after, STEP_RECORDS, STEP_BYTES),
                        () -> true);
        pages.run(
                (page, next) ->
                        next.accept(
                                check(page, share(range, pages.position(), page.resumeAfter()))),
                () -> scrub(index + 1));
    }

    /** Checks a page that is this share of its partition, and returns the pause after it. */
    private long check(Page<Scan.Entry, Key> page, double share) {
        int damaged = 0;
        for (Scan.Entry entry : page.entries()) {
            if (!entry.held().verified()) {
                damaged++;
                shard.happened(Event.SCRUB_FOUND_DAMAGE);
                completeness.verify(entry.key());
            }
        }
        status =
                new ScrubStatus(
                        status.passes(),
                        status.records() + page.entries().size(),
                        status.damaged() + damaged);
        long bytes = BackgroundBudget.costBytes(page);
        long pace = paceNanos(bytes, shard.budget().isBusy() ? share / partitions.size() : 0);
        return Math.max(pace, shard.budget().spend(bytes));
    }

    /**
     * The share of a partition's records that lies between two keys, or from its beginning, or to
     * its end. Records stand in the order of their hashes, which spread evenly.
     */
    static double share(HashRange range, @Nullable Key from, @Nullable Key to) {
        long first = from == null ? range.first() : from.hash();
        long last = to == null ? range.last() : to.hash();
        return (double) ((last - first) >>> 1) / ((range.last() - range.first()) >>> 1);
    }

    /** How long a step of so many bytes is to take that may have this share of a day. */
    static long paceNanos(long bytes, double share) {
        return Math.clamp(
                (long) (share * DAY_NANOS),
                bytes * SECOND_NANOS / BYTES_PER_SECOND,
                bytes * SECOND_NANOS / MIN_BYTES_PER_SECOND);
    }

    /** How far it has come; from any thread. */
    public ScrubStatus status() {
        return status;
    }
}

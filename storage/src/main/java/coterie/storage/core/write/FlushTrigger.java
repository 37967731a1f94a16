package coterie.storage.core.write;

import coterie.storage.core.memtable.WriteBuffers;
import coterie.storage.log.CommitLog;
import java.util.random.RandomGenerator;

/**
 * Tracks how much data is in the commit log but not yet being flushed to LMDB. Only the writer uses
 * it.
 *
 * <p>Each flush starts at a new random threshold between 80% and 100% of the limit. The replicas of
 * a key receive the same writes, so without this jitter they would all flush at once, and every
 * quorum would include a busy replica.
 */
public final class FlushTrigger {

    /**
     * The limit on unflushed log bytes, as a multiple of the memtable's limit. Overwrites of hot
     * keys grow the log but not the memtable.
     */
    public static final int LOG_TO_MEMTABLE_RATIO = 4;

    /**
     * The maximum number of rows in a flush. Each row may cost a page write, and shutdown, backup
     * and crash recovery wait for all of them.
     */
    static final int MAX_ROWS = 1 << 17;

    /**
     * The age limit of unflushed data for each {@link #AGE_STEP_BYTES} of memtable. With a fixed
     * age limit, a large memtable would never fill.
     */
    static final long AGE_STEP_NANOS = 5_000_000_000L;

    private static final long AGE_STEP_BYTES = 16L << 20;

    private static final long MAX_AGE_STEPS = 12;

    /**
     * A shard counts as idle, and frees its spare log segments, after writing little for this long.
     * This time exceeds the longest age limit.
     */
    static final long IDLE_NANOS = 90_000_000_000L;

    private static final double MIN_FLUSH_THRESHOLD = .8;

    private final WriteBuffers buffers;
    private final long maxMemtableBytes;
    private final long maxAgeNanos;
    private final RandomGenerator random;
    private double threshold;
    private long loggedBytes;
    private long firstWriteNanos;
    private long lastBusyNanos;

    FlushTrigger(WriteBuffers buffers, long maxMemtableBytes, RandomGenerator random, long now) {
        this.lastBusyNanos = now;
        this.buffers = buffers;
        this.maxMemtableBytes = maxMemtableBytes;
        this.maxAgeNanos =
                AGE_STEP_NANOS * Math.clamp(maxMemtableBytes / AGE_STEP_BYTES, 1, MAX_AGE_STEPS);
        this.random = random;
        this.threshold = randomThreshold();
    }

    private double randomThreshold() {
        return random.nextDouble(MIN_FLUSH_THRESHOLD, 1);
    }

    /** Called before an entry is appended to the commit log. */
    void beforeAppend(long now) {
        if (!buffers.hasActiveEntries()) {
            firstWriteNanos = now;
        }
        if (loggedBytes > CommitLog.IDLE_SPARE_BYTES / 2) {
            lastBusyNanos = now;
        }
    }

    long nanosUntilIdle(long now) {
        return Math.max(0, lastBusyNanos + IDLE_NANOS - now);
    }

    /** Counts the bytes that were appended to the commit log. */
    void afterAppend(long bytes) {
        loggedBytes += bytes;
    }

    void onFlushStarted() {
        loggedBytes = 0;
        threshold = randomThreshold();
    }

    boolean isDue(long now) {
        return fillRatio() >= threshold || now - firstWriteNanos >= threshold * maxAgeNanos;
    }

    /** Returns the time until a flush is due, assuming no further writes. */
    long nanosUntilDue(long now) {
        return isDue(now) ? 0 : firstWriteNanos + (long) (threshold * maxAgeNanos) + 1 - now;
    }

    /**
     * Returns the highest used fraction of the three limits: memtable bytes, rows and log bytes.
     */
    double fillRatio() {
        return Math.max(
                (double) buffers.activeRows() / MAX_ROWS,
                Math.max(
                                (double) buffers.activeBytes(),
                                (double) loggedBytes / LOG_TO_MEMTABLE_RATIO)
                        / maxMemtableBytes);
    }

    /** Returns how long a record may stay in the log before its flush starts. */
    long maxAgeNanos() {
        return maxAgeNanos;
    }
}

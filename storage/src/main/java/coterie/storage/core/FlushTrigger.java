package coterie.storage.core;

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
final class FlushTrigger {

    /**
     * How many times as long as what gathers in memory the log may be before LMDB takes over what
     * is in it: hot keys fill it alone.
     */
    static final int LOG_TO_MEMTABLE_RATIO = 4;

    /**
     * The most rows of a batch, whatever the memory. Each may take a page, and a stop, a backup and
     * a start after a crash wait for them all.
     */
    static final int MAX_ROWS = 1 << 17;

    /**
     * So long may a record wait for its batch to begin for each step of memory, or a large memory
     * would never fill.
     */
    static final long AGE_STEP_NANOS = 5_000_000_000L;

    private static final long AGE_STEP_BYTES = 16L << 20;

    private static final long MAX_AGE_STEPS = 12;

    /** A shard is idle once no batch has needed much of the log for longer than a batch gathers. */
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

    /**
     * @param maxMemtableBytes how much may gather in memory
     */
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

    /** A group is about to go into the log. */
    void beforeAppend(long now) {
        if (!buffers.hasActiveEntries()) {
            firstWriteNanos = now;
        }
        if (loggedBytes > CommitLog.IDLE_SPARE_BYTES / 2) {
            lastBusyNanos = now;
        }
    }

    /** How long it takes until the shard counts as idle. */
    long nanosUntilIdle(long now) {
        return Math.max(0, lastBusyNanos + IDLE_NANOS - now);
    }

    /** So much of the log was written. */
    void afterAppend(long bytes) {
        loggedBytes += bytes;
    }

    /** LMDB takes over what there is. */
    void onFlushStarted() {
        loggedBytes = 0;
        threshold = randomThreshold();
    }

    /** Whether it is time for LMDB to take over what there is. */
    boolean isDue(long now) {
        return fillRatio() >= threshold || now - firstWriteNanos >= threshold * maxAgeNanos;
    }

    /** How long it takes until then, if nothing comes. */
    long nanosUntilDue(long now) {
        return isDue(now) ? 0 : firstWriteNanos + (long) (threshold * maxAgeNanos) + 1 - now;
    }

    /** Whether no more may gather before LMDB has taken over what it has begun with. */
    boolean isFull() {
        return fillRatio() >= 1;
    }

    /** The share of the nearest bound that is reached: of memory, of rows or of the log. */
    double fillRatio() {
        return Math.max(
                (double) buffers.activeRows() / MAX_ROWS,
                Math.max(
                                (double) buffers.activeBytes(),
                                (double) loggedBytes / LOG_TO_MEMTABLE_RATIO)
                        / maxMemtableBytes);
    }

    /** How long a record may stay in the log before LMDB begins to take it over. */
    long maxAgeNanos() {
        return maxAgeNanos;
    }
}

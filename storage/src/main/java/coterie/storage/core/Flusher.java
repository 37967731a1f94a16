package coterie.storage.core;

import coterie.storage.core.SortedTables.Transaction;
import coterie.storage.log.CommitLog;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Flushes the synced contents of the commit log to the tables, in key order. It uses short
 * transactions that run concurrently with the writer, because a long one would delay the writer's
 * syncs. The last transaction stores the shard's state, and only then are the log entries obsolete.
 * After a crash before that, they are all replayed.
 *
 * <p>It pauses between transactions while it is ahead of the next batch. An unpaced flush would use
 * much of a core for seconds, and requests would queue.
 *
 * <p>Only the writer calls it. A failed commit is retried once, or indefinitely if the disk is
 * full, because the data is safe in the log. Any other failure stops the shard.
 */
public final class Flusher {

    /** How long a full disk is left alone before it is asked again. */
    private static final long DISK_FULL_RETRY_NANOS = 1_000_000_000L;

    /**
     * The rows of a transaction; each takes about a page, so that a disk has them in milliseconds.
     */
    static final int PACED_CHUNK_ROWS = 128;

    public static final int PAGE_BYTES = 4 << 10;

    /**
     * How many times as fast as the next batch fills or ages the pieces go, so that the writer
     * never has to wait.
     */
    private static final double FLUSH_TO_FILL_RATE_RATIO = 2;

    private final Tables tables;
    private final CommitLog log;
    private final WriteBuffers buffers;
    private final ShardTrees trees;
    private final FlushTrigger trigger;
    private final DiskSpaceGuard diskSpace;
    private final EngineRuntime runtime;
    private final int chunkRows;
    private @Nullable MemtableFlush currentFlush;
    private EngineRuntime.@Nullable Commit runningCommit;
    private volatile long flushedCommit;
    private final AtomicInteger snapshotRequests = new AtomicInteger();
    private volatile boolean isPartiallyFlushed;
    private final AtomicBoolean isFlushRequested = new AtomicBoolean();
    private boolean canTrimLog;
    private boolean isDiskFull;
    private long diskFullAtNanos;

    Flusher(
            Tables tables,
            CommitLog log,
            WriteBuffers buffers,
            ShardTrees trees,
            DiskSpaceGuard diskSpace,
            EngineRuntime runtime,
            long flushedCommit,
            long memtableBytes) {
        // A piece writes no more pages than the overlay holds bytes for, so small shards drain in
        // pieces, too.
        this.chunkRows = Math.clamp(memtableBytes / PAGE_BYTES, 1, PACED_CHUNK_ROWS);
        this.flushedCommit = flushedCommit;
        this.tables = tables;
        this.log = log;
        this.buffers = buffers;
        this.trigger = new FlushTrigger(buffers, memtableBytes, runtime.random(), runtime.nanos());
        this.canTrimLog = log.canTrimSpareSegments();
        this.trees = trees;
        this.diskSpace = diskSpace;
        this.runtime = runtime;
    }

    /** The frozen rows, and the shard's state as of their last commit group. */
    private final class MemtableFlush {
        private final Memtable frozen;
        private final ShardState state;
        private final boolean isUrgent;
        private final long startNanos = runtime.nanos();

        /**
         * Goes with the first piece, and is given up if that fails, which may be for lack of room.
         */
        private @Nullable TreeCheckpoint checkpoint;

        private Memtable.@Nullable Batch batch;
        private int storedRows;
        private boolean hasFailed;

        MemtableFlush(Memtable frozen, ShardState state, boolean isUrgent) {
            this.frozen = frozen;
            this.isUrgent = isUrgent;
            this.state = state;
            this.checkpoint = trees.checkpoint(state);
        }

        /** How long the next piece has time. Only between two pieces. */
        long pacingDelayNanos() {
            double progress = batch == null ? 0 : (double) storedRows / batch.size();
            if (isUrgent
                    || isFlushRequested.get()
                    || FLUSH_TO_FILL_RATE_RATIO * trigger.fillRatio() >= progress) {
                return 0;
            }
            return startNanos
                    + (long) (progress / FLUSH_TO_FILL_RATE_RATIO * trigger.maxAgeNanos())
                    - runtime.nanos();
        }

        /** Stores the next piece, and at least up to this share of all rows. Beside the writer. */
        void storeNextChunk(double minProgress) throws IOException {
            Memtable.Batch rows = batch == null ? frozen.batch() : batch;
            batch = rows;
            // Set before flushes are looked at: a flush either sees this, or is seen.
            isPartiallyFlushed = true;
            int end = snapshotRequests.get() > 0 ? rows.size() : chunkEnd(rows, minProgress);
            boolean isLast = end == rows.size();
            int from = storedRows;
            TreeCheckpoint unsaved = checkpoint;
            checkpoint = null;
            Consumer<Transaction> chunk =
                    transaction -> {
                        if (unsaved != null) {
                            unsaved.save(transaction);
                        }
                        rows.store(from, end, transaction);
                    };
            isPartiallyFlushed = storedRows > 0 || !isLast;
            if (isLast) {
                tables.commit(chunk, state);
            } else {
                tables.commitChunk(chunk, state.commitNumber());
            }
            storedRows = end;
            isPartiallyFlushed = !isLast;
        }

        /**
         * After a failure the pieces are small, whoever waits: each uses the pages again that those
         * before it have freed, where one large transaction needs new ones for all its rows. Not
         * during a backup, since LMDB then uses no page twice.
         */
        private int chunkEnd(Memtable.Batch rows, double minProgress) {
            if (hasFailed) {
                return rows.chunkEnd(storedRows, (long) chunkRows * PAGE_BYTES);
            }
            return Math.min(
                    rows.size(),
                    Math.max(storedRows + chunkRows, (int) (minProgress * rows.size())));
        }
    }

    /** Whether something is frozen and on its way. */
    private boolean isFlushing() {
        return currentFlush != null;
    }

    /** What has gathered for the next batch. */
    FlushTrigger trigger() {
        return trigger;
    }

    /** Has the tables take over what is in the log without a rest. From any thread. */
    void requestFlush() {
        isFlushRequested.set(true);
    }

    /** How long it takes until {@link #advance} has something to do, if nothing is written. */
    long waitNanos() {
        return canTrimLog
                ? Math.min(trigger.nanosUntilIdle(runtime.nanos()), nanosUntilNextStep())
                : nanosUntilNextStep();
    }

    private long nanosUntilNextStep() {
        if (runningCommit != null) {
            return runningCommit.isDone() ? 0 : Long.MAX_VALUE;
        }
        if (currentFlush != null) {
            return Math.max(0, isDiskFull ? nanosUntilRetry() : currentFlush.pacingDelayNanos());
        }
        if (!buffers.hasActiveEntries()) {
            return Long.MAX_VALUE;
        }
        return isFlushRequested.get() ? 0 : trigger.nanosUntilDue(runtime.nanos());
    }

    private long nanosUntilRetry() {
        return diskFullAtNanos + DISK_FULL_RETRY_NANOS - runtime.nanos();
    }

    /**
     * Takes note of a commit that has ended, and begins the next piece or batch where it is due.
     * Waits only where no more may gather.
     *
     * @param state as of the last group
     */
    void advance(ShardState state) throws IOException {
        if (runningCommit != null && runningCommit.isDone()) {
            boolean _ = awaitChunk();
        }
        if (isFlushing() && !isDiskFull && trigger.isFull()) {
            boolean _ = awaitFlush();
        }
        if (canTrimLog && trigger.nanosUntilIdle(runtime.nanos()) == 0) {
            canTrimLog = false;
            log.trimSpareSegments();
        }
        if (runningCommit != null || nanosUntilNextStep() > 0) {
            return;
        }
        if (isFlushing()) {
            submitChunk(false);
        } else {
            startFlush(state);
        }
    }

    /** Freezes what is active, and begins to bring it into the tables. Only while not busy. */
    private void startFlush(ShardState state) {
        currentFlush =
                new MemtableFlush(buffers.freeze(), state, isFlushRequested.getAndSet(false));
        trigger.onFlushStarted();
        submitChunk(false);
    }

    private void submitChunk(boolean isAwaited) {
        MemtableFlush flush = currentFlush;
        if (flush != null) {
            double minProgress = isAwaited ? 1 : FLUSH_TO_FILL_RATE_RATIO * trigger.fillRatio();
            runningCommit = runtime.startCommit(() -> flush.storeNextChunk(minProgress));
        }
    }

    /**
     * Waits until what is frozen is in the tables.
     *
     * @return false if there is no room for it
     */
    private boolean awaitFlush() throws IOException {
        while (isFlushing()) {
            if (runningCommit == null) {
                if (isDiskFull && nanosUntilRetry() > 0) {
                    return false;
                }
                submitChunk(true);
            }
            if (!awaitChunk()) {
                return false;
            }
        }
        return true;
    }

    private boolean awaitChunk() throws IOException {
        IOException error = awaitCommit();
        if (error != null) {
            runtime.logger()
                    .log(System.Logger.Level.ERROR, "a commit failed and will be retried", error);
            diskSpace.releaseReserve();
            log.freeDiskSpace();
            submitChunk(false);
            error = awaitCommit();
        }
        if (error != null) {
            isDiskFull = true;
            diskFullAtNanos = runtime.nanos();
            if (!diskSpace.isDiskFullError(error)) {
                throw error;
            }
            runtime.logger()
                    .log(System.Logger.Level.WARNING, "the disk or LMDB's map is full", error);
            return false;
        }
        return true;
    }

    /** How the commit has ended: with null if it is done, or there was none. */
    private @Nullable IOException awaitCommit() throws IOException {
        EngineRuntime.Commit commit = runningCommit;
        MemtableFlush flush = currentFlush;
        if (commit == null || flush == null) {
            return null;
        }
        runningCommit = null;
        try {
            commit.await();
        } catch (IOException e) {
            flush.hasFailed = true;
            return e;
        }
        isDiskFull = false;
        if (!isPartiallyFlushed) {
            currentFlush = null;
            buffers.discardFrozen();
            flushedCommit = flush.state.commitNumber();
            if (!flush.hasFailed) {
                trees.onCheckpointSaved();
            }
            log.releaseUpTo(flushedCommit);
            canTrimLog = log.canTrimSpareSegments();
        }
        return null;
    }

    /**
     * Brings everything into the tables that is synced.
     *
     * @param state as of the last group
     * @return false if there is no room for it
     */
    boolean flushAll(ShardState state) throws IOException {
        if (!awaitFlush()) {
            return false;
        }
        if (!buffers.hasActiveEntries()) {
            return true;
        }
        startFlush(state);
        return awaitFlush();
    }

    /**
     * While more flushes have begun than ended, all that is frozen goes in one piece. From any
     * thread.
     */
    void addSnapshotRequests(int delta) {
        snapshotRequests.addAndGet(delta);
    }

    /** The number of the last group that the tables hold. From any thread. */
    long flushedCommit() {
        return flushedCommit;
    }

    /** Whether they may hold some rows of later groups. From any thread. */
    boolean isPartiallyFlushed() {
        return isPartiallyFlushed;
    }

    /** Whether the last commit found no room. */
    boolean isDiskFull() {
        return isDiskFull;
    }
}

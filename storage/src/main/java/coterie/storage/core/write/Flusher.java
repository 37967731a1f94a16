package coterie.storage.core.write;

import coterie.storage.core.memtable.Memtable;
import coterie.storage.core.memtable.WriteBuffers;
import coterie.storage.core.runtime.EngineRuntime;
import coterie.storage.core.tables.ShardState;
import coterie.storage.core.tables.SortedTables.Transaction;
import coterie.storage.core.tables.Tables;
import coterie.storage.core.tables.TreeCheckpoint;
import coterie.storage.core.trees.ShardTrees;
import coterie.storage.log.CommitLog;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Flushes the synced contents of the commit log to the tables, in key order. It writes chunks of
 * rows in short transactions that run concurrently with the writer, because a long one would delay
 * the writer's syncs. The last transaction stores the shard's state, and only then are the log
 * entries obsolete. After a crash before that, they are all replayed.
 *
 * <p>It pauses between chunks as long as it will still finish well before the next flush is due. An
 * unpaced flush would use much of a core for seconds, and requests would queue.
 *
 * <p>Only the writer calls it. A failed commit is retried once, or indefinitely if the disk is
 * full, because the data is safe in the log. Any other failure stops the shard.
 */
public final class Flusher {

    private static final long DISK_FULL_RETRY_NANOS = 1_000_000_000L;

    /**
     * The rows in a paced transaction. Each row writes about one page, so a chunk takes only
     * milliseconds.
     */
    static final int PACED_CHUNK_ROWS = 128;

    /**
     * LMDB copies each page that a transaction changes, and its file never shrinks. A large flush
     * changes most pages of a table, so as one transaction it would double the file. It is split
     * into this many chunks, which reuse each other's freed pages.
     */
    private static final int MIN_CHUNKS_OF_LARGE_FLUSH = 32;

    /** A chunk of this many rows frees too few pages to be worth the syncs of splitting it. */
    static final int UNSPLIT_CHUNK_ROWS = 4_096;

    /**
     * A chunk that has spent this long on its rows takes no more, because the writer may be waiting
     * for it.
     */
    static final long MAX_CHUNK_NANOS = 250_000_000;

    /**
     * A flush progresses this many times faster than the next memtable fills or ages, so that the
     * writer does not have to wait.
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

    public Flusher(
            Tables tables,
            CommitLog log,
            WriteBuffers buffers,
            ShardTrees trees,
            DiskSpaceGuard diskSpace,
            EngineRuntime runtime,
            long flushedCommit,
            long memtableBytes) {
        // Limit a chunk's pages to the memtable's size,
        // so that small memtables are also flushed in chunks.
        this.chunkRows = Math.clamp(memtableBytes / Tables.PAGE_BYTES, 1, PACED_CHUNK_ROWS);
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

    /** A flush in progress: the frozen memtable, and the shard's state as of its last commit. */
    private final class MemtableFlush {
        private final Memtable frozen;
        private final ShardState state;
        private final boolean isUrgent;
        private final long startNanos = runtime.nanos();

        /**
         * Saved with the first chunk. It is dropped if that chunk fails, because the cause may be a
         * lack of space.
         */
        private @Nullable TreeCheckpoint checkpoint;

        private Memtable.@Nullable Batch batch;
        private int storedRows;
        private volatile double progress;
        private boolean hasFailed;

        MemtableFlush(Memtable frozen, ShardState state, boolean isUrgent) {
            this.frozen = frozen;
            this.isUrgent = isUrgent;
            this.state = state;
            this.checkpoint = trees.checkpoint(state);
        }

        /** Returns how long the next chunk can wait. Call it only between chunks. */
        long pacingDelayNanos() {
            if (isUrgent
                    || isFlushRequested.get()
                    || FLUSH_TO_FILL_RATE_RATIO * trigger.fillRatio() >= progress) {
                return 0;
            }
            return startNanos
                    + (long) (progress / FLUSH_TO_FILL_RATE_RATIO * trigger.maxAgeNanos())
                    - runtime.nanos();
        }

        /**
         * Stores the next chunk, extended towards the fraction {@code minProgress} of all rows, but
         * with about {@code maxBytes} at most. Runs concurrently with the writer.
         */
        void storeNextChunk(double minProgress, long maxBytes) throws IOException {
            Memtable.Batch rows = batch == null ? frozen.batch() : batch;
            batch = rows;
            // Set the flag before reading snapshotRequests, so that either a concurrent snapshot
            // sees the flag or this thread sees its request.
            isPartiallyFlushed = true;
            boolean isAtomic = snapshotRequests.get() > 0;
            int end = isAtomic ? rows.size() : chunkEnd(rows, minProgress);
            if (!isAtomic && maxBytes < Long.MAX_VALUE) {
                end = Math.min(end, rows.chunkEnd(storedRows, maxBytes));
            }
            Chunk chunk =
                    new Chunk(rows, isAtomic ? end : Math.min(end, storedRows + chunkRows), end);
            isPartiallyFlushed = storedRows > 0 || chunk.minEnd < rows.size();
            tables.checksums().commit(chunk);
            storedRows = chunk.end;
            progress = (double) storedRows / Math.max(1, rows.size());
            isPartiallyFlushed = storedRows < rows.size();
        }

        /**
         * The transaction that stores one chunk. Its first run chooses the last row by a deadline.
         * If the tables run it again, for a larger memory map or a compaction's copy, it must store
         * exactly the same rows.
         */
        private final class Chunk implements Consumer<Transaction> {
            private final Memtable.Batch rows;
            private final int from = storedRows;
            private final @Nullable TreeCheckpoint unsaved = checkpoint;
            private int minEnd;
            private int end;

            Chunk(Memtable.Batch rows, int minEnd, int maxEnd) {
                this.rows = rows;
                this.minEnd = minEnd;
                this.end = maxEnd;
                checkpoint = null;
            }

            @Override
            public void accept(Transaction transaction) {
                if (unsaved != null) {
                    unsaved.save(transaction);
                }
                long deadline = runtime.nanos() + MAX_CHUNK_NANOS;
                end =
                        rows.store(
                                from,
                                end,
                                transaction,
                                row ->
                                        row >= minEnd
                                                && row % chunkRows == 0
                                                && runtime.nanos() - deadline > 0);
                minEnd = end;
                if (end == rows.size()) {
                    Tables.finishFlush(transaction, state);
                } else if (from == 0) {
                    Tables.beginFlush(transaction, state.commitNumber());
                }
            }
        }

        /**
         * After a failure, chunks stay small even if the writer is waiting. Each chunk can reuse
         * the pages that earlier chunks freed, while one large transaction needs new pages for all
         * rows. During a backup, LMDB reuses no pages, so chunks are as large as they may be.
         */
        private int chunkEnd(Memtable.Batch rows, double minProgress) {
            if (hasFailed) {
                return rows.chunkEnd(storedRows, (long) chunkRows * Tables.PAGE_BYTES);
            }
            long dueRows =
                    tables.isPinned()
                            ? rows.size()
                            : (long) (minProgress * rows.size()) - storedRows;
            int maxRows = Math.max(UNSPLIT_CHUNK_ROWS, rows.size() / MIN_CHUNKS_OF_LARGE_FLUSH);
            return Math.min(rows.size(), storedRows + Math.clamp(dueRows, chunkRows, maxRows));
        }
    }

    private boolean isFlushing() {
        return currentFlush != null;
    }

    FlushTrigger trigger() {
        return trigger;
    }

    /** Requests an immediate flush without pacing. Thread-safe. */
    void requestFlush() {
        isFlushRequested.set(true);
    }

    /** Returns the time until {@link #advance} has work, assuming no further writes. */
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
     * Handles a finished commit, and starts the next chunk or flush if it is due. Waits while the
     * flush is too far behind.
     *
     * @param state the shard's state after the last synced group
     */
    void advance(ShardState state) throws IOException {
        if (runningCommit != null && runningCommit.isDone()) {
            boolean _ = awaitChunk();
        }
        while (!isDiskFull && isTooFarBehind()) {
            if (runningCommit == null) {
                submitChunk(true);
            }
            boolean _ = awaitChunk();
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

    /**
     * Whether the writer must wait for the flush before it takes more updates. The first half of
     * the active memtable fills freely, and the second half only in step with the flush. If the
     * disk is too slow, writes thus wait often and briefly, instead of once for the rest of the
     * flush.
     */
    private boolean isTooFarBehind() {
        return currentFlush != null && trigger.fillRatio() >= (1 + currentFlush.progress) / 2;
    }

    /** Freezes the active memtable and starts flushing it. No flush may be in progress. */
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
            long maxBytes =
                    diskSpace.makeSpaceForChunk(
                            buffers.unflushedDiskBytes(), buffers.unflushedRows());
            runningCommit = runtime.startCommit(() -> flush.storeNextChunk(minProgress, maxBytes));
        }
    }

    /**
     * Waits until the frozen memtable is in the tables.
     *
     * @return false if the disk is full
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
            if (!diskSpace.abortBackupAfter(error)) {
                diskSpace.releaseReserve();
            }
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
            runtime.logger().log(System.Logger.Level.WARNING, "the disk is full", error);
            return false;
        }
        return true;
    }

    /**
     * Waits for the running commit, and completes the flush after its last chunk. Returns the
     * error, or null if the commit succeeded or none was running.
     */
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
            log.setHasSingleCopyRecords(
                    log.hasHadSingleCopyRecords()
                            && trees.hasSingleCopyRecords(log.hasSingleCopyRecords(), buffers));
            log.releaseUpTo(flushedCommit);
            canTrimLog = log.canTrimSpareSegments();
        }
        return null;
    }

    /**
     * Flushes all synced rows, and waits for the result.
     *
     * @param state the shard's state after the last synced group
     * @return false if the disk is full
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
     * Adjusts the number of open {@code Engine.Flush} handles. While any is open, a flush uses a
     * single transaction, so that the tables are a consistent snapshot. Thread-safe.
     */
    public void addSnapshotRequests(int delta) {
        snapshotRequests.addAndGet(delta);
    }

    /** Returns the number of the last group that is completely in the tables. Thread-safe. */
    public long flushedCommit() {
        return flushedCommit;
    }

    /**
     * Whether the tables may contain some rows of groups after {@link #flushedCommit()}.
     * Thread-safe.
     */
    public boolean isPartiallyFlushed() {
        return isPartiallyFlushed;
    }

    /** Whether the last commit failed for lack of space. */
    public boolean isDiskFull() {
        return isDiskFull;
    }
}

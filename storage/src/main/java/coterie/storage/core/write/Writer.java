package coterie.storage.core.write;

import coterie.storage.core.memtable.AppliedUpdate;
import coterie.storage.core.memtable.UpdateQueue;
import coterie.storage.core.memtable.UpdateQueue.Work;
import coterie.storage.core.memtable.WriteBatch;
import coterie.storage.core.memtable.WriteBuffers;
import coterie.storage.core.runtime.Durability;
import coterie.storage.core.runtime.EngineRuntime;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.core.tables.CorruptShardException;
import coterie.storage.core.tables.Tables;
import coterie.storage.core.trees.ShardTrees;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.update.UpdateOutcome.Cause;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * The single writer of a shard, which commits updates in groups. Each iteration takes the queued
 * updates, applies them to the synced state, exposes the resulting records to the updates'
 * listeners, syncs them as one group, and acknowledges them. All updates that arrive during one
 * sync thus share the next sync. {@link Flusher} flushes the buffered rows to the tables
 * concurrently.
 *
 * <p>A record is exposed before its sync, so that a coordinator can replicate it while the disk
 * syncs. If the sync then fails, the shard takes a new incarnation (the random id in its write
 * identifiers) and retries. Even if the write is lost locally, its identifier is therefore never
 * reused.
 *
 * <p>The {@link EngineRuntime} calls the writer on one thread, and must pass any exception from the
 * writer to {@link #stop}.
 */
public final class Writer {

    /** The interval at which an idle writer checks whether a full disk has space again. */
    private static final long DISK_RECHECK_NANOS = 1_000_000_000L;

    /**
     * With async durability, this much unsynced data triggers an early sync, because a log entry is
     * built in memory.
     */
    private static final long MAX_UNSYNCED_BYTES = 16L << 20;

    private final Tables tables;
    private final UpdateQueue queue;
    private final WriteBuffers buffers;
    private final Applier applier;
    private final GroupCommit groupCommit;
    private final Flusher flusher;
    private final DotSequence dotSequence;
    private final ShardTrees trees;
    private final DiskSpaceGuard diskSpace;
    private final FlushTrigger flushTrigger;
    private final StorageSettings settings;
    private final EngineRuntime runtime;
    private final LongAdder updates = new LongAdder();
    private final LongAdder commits = new LongAdder();
    private final AtomicReference<@Nullable WritePause> pause = new AtomicReference<>();
    private volatile boolean failed;
    private volatile boolean terminated;
    private long unsyncedSinceNanos;
    private long lastSpaceCheckNanos;
    private List<Work> dequeued = List.of();
    private List<AppliedUpdate> batch = List.of();
    private @Nullable IOException prepareError;
    private boolean isBatchExposed;

    public Writer(
            Tables tables,
            UpdateQueue queue,
            WriteBuffers buffers,
            Applier applier,
            GroupCommit groupCommit,
            Flusher flusher,
            DotSequence dotSequence,
            ShardTrees trees,
            DiskSpaceGuard diskSpace,
            StorageSettings settings,
            EngineRuntime runtime) {
        this.tables = tables;
        this.queue = queue;
        this.buffers = buffers;
        this.applier = applier;
        this.groupCommit = groupCommit;
        this.flusher = flusher;
        this.dotSequence = dotSequence;
        this.trees = trees;
        this.diskSpace = diskSpace;
        this.flushTrigger = flusher.trigger();
        this.settings = settings;
        this.runtime = runtime;
    }

    /** Returns how long the writer can sleep unless it is woken, or 0 if it has work. */
    public long waitNanos() {
        if (tables.fatalCorruption() != null) {
            return 0;
        }
        WritePause current = currentPause();
        if (current != null) {
            return current.isRequested() ? 0 : Math.min(current.nanosLeft(), flusher.waitNanos());
        }
        if (queue.hasWork()) {
            return 0;
        }
        long idleNanos = diskSpace.isFull() ? DISK_RECHECK_NANOS : Long.MAX_VALUE;
        long writerWaitNanos =
                buffers.unsyncedBatch().isEmpty() ? idleNanos : Math.max(0, nanosUntilSync());
        return Math.min(writerWaitNanos, Math.min(flusher.waitNanos(), trees.waitNanos()));
    }

    private long nanosUntilSync() {
        return unsyncedSinceNanos + settings.syncInterval().toNanos() - runtime.nanos();
    }

    private boolean isAsync() {
        return settings.durability() == Durability.ASYNC;
    }

    /**
     * Applies a batch of queued updates, and exposes the results. Returns whether the caller must
     * call {@link #sync} next.
     */
    public boolean applyQueued() throws IOException {
        tables.requireNoFatalCorruption();
        boolean isPausing = currentPause() != null;
        dequeued = isPausing ? List.of() : queue.takeBatch();
        if (!dequeued.isEmpty()) {
            apply();
        } else if (diskSpace.isFull()
                && runtime.nanos() - lastSpaceCheckNanos >= DISK_RECHECK_NANOS) {
            hasSpaceFor(0);
        }
        boolean isSyncDue =
                !isAsync()
                        || isPausing
                        || buffers.unsyncedBatch().bytes()
                                >= Math.min(MAX_UNSYNCED_BYTES, settings.memtableBytes())
                        || nanosUntilSync() <= 0
                        || batch.stream().anyMatch(AppliedUpdate::needsSync);
        boolean needsSync = isSyncDue && !buffers.unsyncedBatch().isEmpty();
        if (!needsSync) {
            exposeBatch();
            acknowledge();
        } else if (isAsync()) {
            exposeBatch();
            acknowledgeBeforeSync();
        }
        if (needsSync) {
            prepareLogEntry();
        }
        return needsSync;
    }

    private void apply() throws IOException {
        Applier.SpaceAvailable space = checkDiskSpace();
        WriteBatch unsyncedGroup = buffers.unsyncedBatch();
        if (unsyncedGroup.isEmpty()) {
            unsyncedSinceNanos = runtime.nanos();
        }
        isBatchExposed = false;
        buffers.apply(() -> {
            Applier.AppliedBatch result =
                    applier.apply(
                            dequeued,
                            unsyncedGroup,
                            buffers.syncedOverlays(),
                            groupCommit.sideTableSummary(),
                            space);
            batch = result.applied();
            queue.requeue(result.remaining());
        });
        dequeued = List.of();
    }

    /**
     * If space is short, flushes the buffers and shrinks the log before deciding, because the size
     * of unflushed data is only an estimate.
     */
    private Applier.SpaceAvailable checkDiskSpace() throws IOException {
        boolean isBacklogTooLarge =
                buffers.unsyncedBatch().bytes() > 2 * settings.memtableBytes()
                        || (flusher.isDiskFull()
                                && buffers.activeWrittenBytes() > 2 * settings.memtableBytes());
        if (isBacklogTooLarge) {
            return new Applier.SpaceAvailable(false, false);
        }
        long bytes = 0;
        long deleteBytes = 0;
        for (Work work : dequeued) {
            bytes += work.bytes();
            deleteBytes += work.canUseReservedSpace() ? work.bytes() : 0;
        }
        makeSpaceDuringBackup(bytes);
        boolean canWrite = hasSpaceFor(bytes);
        if (!canWrite && buffers.hasUnflushedEntries() && flusher.flushAll(dotSequence.state())) {
            canWrite = hasSpaceFor(bytes);
        }
        if (!canWrite && groupCommit.shrinkLog()) {
            canWrite = hasSpaceFor(bytes);
        }

        return new Applier.SpaceAvailable(
                canWrite,
                canWrite || (deleteBytes > 0 && diskSpace.makeSpaceForDeletes(deleteBytes)));
    }

    /**
     * Makes room for a batch if a backup has left the disk short of space. The size of unflushed
     * data is only an estimate, so the writer flushes and shrinks the log first, and aborts the
     * backup only if the batch still does not fit.
     */
    private void makeSpaceDuringBackup(long bytes) throws IOException {
        if (diskSpace.isShortDuringBackup(
                bytes + buffers.unflushedDiskBytes(), buffers.unflushedRows())) {
            boolean _ = flusher.flushAll(dotSequence.state());
            boolean _ = groupCommit.shrinkLog();
            diskSpace.abortBackupIfNeeded(bytes + buffers.unflushedDiskBytes());
        }
    }

    /** Whether the disk has space for these bytes in addition to all unflushed data. */
    private boolean hasSpaceFor(long bytes) {
        lastSpaceCheckNanos = runtime.nanos();
        return diskSpace.hasSpaceForWrites(bytes + buffers.unflushedDiskBytes());
    }

    /**
     * Reserves space in the log before exposing the batch, so that a full disk can still reject its
     * updates.
     */
    private void prepareLogEntry() {
        flushTrigger.beforeAppend(runtime.nanos());
        try {
            groupCommit.prepareEntry();
            prepareError = null;
            exposeBatch();
        } catch (IOException e) {
            prepareError = e;
        }
    }

    /** Passes the new records to their listeners, at most once for each batch. */
    private void exposeBatch() {
        if (!isBatchExposed && !batch.isEmpty()) {
            isBatchExposed = true;
            List<AppliedUpdate> exposed = batch;
            if (exposed.stream().anyMatch(AppliedUpdate::needsEarlyNotification)) {
                runtime.post(() -> AppliedUpdate.notifyApplied(exposed));
            }
        }
    }

    private void acknowledge() {
        if (!batch.isEmpty()) {
            List<AppliedUpdate> durable = batch;
            batch = List.of();
            for (AppliedUpdate applied : durable) {
                updates.add(applied.isWaitingForCommit() ? 1 : 0);
            }
            runtime.post(() -> AppliedUpdate.complete(durable));
        }
    }

    /** With async durability, acknowledges the updates that need not wait for the sync. */
    private void acknowledgeBeforeSync() {
        List<AppliedUpdate> fullBatch = batch;
        batch = fullBatch.stream().filter(applied -> !applied.needsSync()).toList();
        acknowledge();
        batch = fullBatch.stream().filter(AppliedUpdate::needsSync).toList();
    }

    /** Syncs the applied updates and acknowledges them. A failed sync is retried once. */
    public void sync() throws IOException {
        IOException error = trySync();
        boolean reserveReleased = false;
        if (error != null) {
            runtime.logger()
                    .log(System.Logger.Level.ERROR, "a commit failed and will be retried", error);
            dotSequence.renewIncarnation();
            reserveReleased = diskSpace.releaseReserve();
            prepareLogEntry();
            error = trySync();
        }
        if (error == null) {
            commits.increment();
            acknowledge();
        } else {
            onRetryFailed(error, reserveReleased);
        }
    }

    /** Writes and syncs the prepared log entry. Returns the error, or null on success. */
    private @Nullable IOException trySync() {
        if (prepareError != null) {
            return prepareError;
        }
        try {
            flushTrigger.afterAppend(groupCommit.sync());
            return null;
        } catch (IOException e) {
            return e;
        }
    }

    /**
     * If the disk is full, fails the batch and keeps running. Rethrows any other error, which stops
     * the shard.
     */
    private void onRetryFailed(IOException e, boolean reserveReleased) throws IOException {
        if (!diskSpace.isDiskFullError(e)) {
            throw e;
        }
        runtime.logger()
                .log(
                        System.Logger.Level.WARNING,
                        "the disk is full"
                                + (reserveReleased
                                        ? ", and releasing the reserve was not enough"
                                        : ""));
        failBatch(
                isBatchExposed
                        ? new UpdateOutcome.Failed("the disk is full")
                        : new UpdateOutcome.Rejected(Cause.FULL));
        if (isAsync()) {
            // Keep the updates, which are already acknowledged, and retry after the sync interval.
            unsyncedSinceNanos = runtime.nanos();
            replacePause(null);
        } else {
            buffers.discardUnsynced();
        }
    }

    /**
     * Advances the flush and serves Merkle tree requests. Runs after an iteration's updates are
     * acknowledged.
     */
    public void runMaintenance() throws IOException {
        WritePause current = currentPause();
        if (current != null && current.isRequested() && buffers.unsyncedBatch().isEmpty()) {
            current.begin(groupCommit.snapshot());
        }
        flusher.advance(dotSequence.state());
        trees.runQueuedTasks(queue, dotSequence.state().commitNumber(), buffers);
    }

    /** Ends any earlier pause. Thread-safe. */
    public void replacePause(@Nullable WritePause next) {
        WritePause previous = pause.getAndSet(next);
        if (previous != null) {
            var _ = previous.resume();
        }
    }

    /** Returns the pause that is requested or in progress, or null. */
    private @Nullable WritePause currentPause() {
        WritePause current = pause.get();
        if (current != null && current.endIfDue()) {
            // Drop the ended pause. Its listener may refer to a snapshot, whose memtables could
            // otherwise not be garbage collected.
            pause.compareAndSet(current, null);
            return null;
        }
        return current;
    }

    /** Requests an immediate flush of the commit log to the tables. Thread-safe. */
    public void requestFlush() {
        flusher.requestFlush();
        runtime.wakeWriter();
    }

    /** Whether the queue is closed and empty, so that the caller must call {@link #finish}. */
    public boolean isFinished() {
        return queue.isFinished();
    }

    /** Syncs and flushes all data, and marks the shard as cleanly shut down. */
    public void finish() throws IOException {
        if (failed) {
            return;
        }
        tables.requireNoFatalCorruption();
        terminated = true;
        if (!buffers.unsyncedBatch().isEmpty()) {
            prepareLogEntry();
            sync();
        }
        if (buffers.unsyncedBatch().isEmpty() && flusher.flushAll(dotSequence.state())) {
            groupCommit.commitCleanShutdown();
            trees.rejectQueuedTasks(queue);
        } else {
            stop(new IllegalStateException("the disk is full"));
        }
    }

    private void failBatch(UpdateOutcome outcome) {
        List<AppliedUpdate> failing = batch;
        batch = List.of();
        boolean wasExposed = isBatchExposed;
        runtime.post(() -> {
            if (!wasExposed) {
                AppliedUpdate.notifyFinishedEarly(failing);
            }
            AppliedUpdate.fail(failing, outcome);
        });
    }

    /**
     * Stops the shard after a disk failure or a bug. Nothing more is written, and all pending
     * updates fail.
     */
    public void stop(Throwable cause) {
        CorruptShardException corruption = CorruptShardException.causeOf(cause);
        if (corruption != null) {
            tables.reportFatalCorruption(corruption);
        }
        failed = true;
        terminated = true;
        queue.close();
        runtime.logger()
                .log(
                        System.Logger.Level.ERROR,
                        "the shard has stopped and accepts no more requests; "
                                + (corruption == null
                                        ? "it is reopened once its disk works"
                                        : "its data file is corrupt: " + corruption.getMessage())
                                + (buffers.unsyncedBatch().isEmpty() || !isAsync()
                                        ? ""
                                        : ". Writes of the last interval are lost"),
                        corruption == null ? cause : null);
        failBatch(
                isBatchExposed
                        ? new UpdateOutcome.Failed("the shard has stopped: " + cause)
                        : new UpdateOutcome.Rejected(Cause.CLOSED));
        trees.rejectQueuedTasks(queue);
        reject(dequeued);
        while (!queue.isFinished()) {
            reject(queue.takeBatch());
        }
    }

    private void reject(List<Work> items) {
        List<AppliedUpdate> rejected =
                items.stream()
                        .flatMap(work -> work.finishWith(new UpdateOutcome.Rejected(Cause.CLOSED)))
                        .toList();
        runtime.post(() -> AppliedUpdate.notifyFinishedEarly(rejected));
    }

    /** Whether a failure has stopped the writer. */
    public boolean hasFailed() {
        return failed || tables.fatalCorruption() != null;
    }

    /** Whether the writer has stopped after a failure, or is shutting down. */
    public boolean isTerminated() {
        return terminated;
    }

    /** Returns the number of acknowledged updates. */
    public long updates() {
        return updates.sum();
    }

    /** Returns the number of synced groups. */
    public long commits() {
        return commits.sum();
    }
}

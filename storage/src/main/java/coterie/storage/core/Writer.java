package coterie.storage.core;

import coterie.storage.UpdateOutcome;
import coterie.storage.UpdateOutcome.Cause;
import coterie.storage.core.UpdateQueue.Work;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * The single writer of a shard, which commits updates in groups. Each iteration takes the queued
 * updates, applies them to the synced state, exposes the resulting records, syncs them as one
 * group, and acknowledges them. All updates that arrived during one sync thus share the next.
 * {@link Flusher} flushes the buffered rows to the tables concurrently.
 *
 * <p>A record is exposed before its sync, so that a coordinator can replicate it while the disk
 * syncs. If the sync then fails, the shard takes a new incarnation and stores the same records
 * again. A write that is lost nevertheless is never confused with a later one.
 *
 * <p>The {@link EngineRuntime} calls the writer on one thread. Any exception that it throws is a
 * failure to pass to {@link #stop}.
 */
public final class Writer {

    /** How often a writer without work looks whether a full disk has room again. */
    private static final long DISK_RECHECK_NANOS = 1_000_000_000L;

    /**
     * In async durability so much is synced before its time, since an entry of the log is drafted
     * in memory.
     */
    private static final long MAX_UNSYNCED_BYTES = 16L << 20;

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
    private volatile boolean failed;
    private volatile boolean terminated;
    private long unsyncedSinceNanos;
    private long lastSpaceCheckNanos;
    private List<Work> dequeued = List.of();
    private List<AppliedUpdate> batch = List.of();
    private @Nullable IOException prepareError;
    private boolean isBatchExposed;

    Writer(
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

    /**
     * How long there is nothing to do unless somebody wakes the writer; 0 if there is something.
     */
    public long waitNanos() {
        if (queue.hasWork()) {
            return 0;
        }
        long idleNanos = diskSpace.isFull() ? DISK_RECHECK_NANOS : Long.MAX_VALUE;
        long writerWaitNanos =
                buffers.unsyncedBatch().isEmpty() ? idleNanos : Math.max(0, nanosUntilSync());
        return Math.min(writerWaitNanos, flusher.waitNanos());
    }

    private long nanosUntilSync() {
        return unsyncedSinceNanos + settings.syncInterval().toNanos() - runtime.nanos();
    }

    private boolean isAsync() {
        return settings.durability() == Durability.ASYNC;
    }

    /** Applies what is queued, and shows it. Returns whether {@link #sync} is to follow. */
    public boolean applyQueued() throws IOException {
        dequeued = queue.takeBatch();
        if (!dequeued.isEmpty()) {
            apply();
        } else if (diskSpace.isFull()
                && runtime.nanos() - lastSpaceCheckNanos >= DISK_RECHECK_NANOS) {
            hasSpaceFor(0);
        }
        boolean isSyncDue =
                !isAsync()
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

    /** Where there is little room, the tables take over the log first, so that it is known. */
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

    /** Whether there is room for so much beside all that waits for the tables. */
    private boolean hasSpaceFor(long bytes) {
        lastSpaceCheckNanos = runtime.nanos();
        return diskSpace.hasSpaceForWrites(bytes + buffers.unflushedDiskBytes());
    }

    /** Nothing is shown before there is a place for it in the log. */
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

    /** Shows the batch, once. */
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

    /** Acknowledges what need not be synced for that. */
    private void acknowledgeBeforeSync() {
        List<AppliedUpdate> fullBatch = batch;
        batch = fullBatch.stream().filter(applied -> !applied.needsSync()).toList();
        acknowledge();
        batch = fullBatch.stream().filter(AppliedUpdate::needsSync).toList();
    }

    /** Makes durable what was applied, and acknowledges it; where that fails, once more. */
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

    /** Writes what is drafted; null if that went well. */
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

    /** Twice in vain: a full disk is waited out, anything else ends the shard. */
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
                        ? new UpdateOutcome.Failed("the disk or LMDB's map is full")
                        : new UpdateOutcome.Rejected(Cause.FULL));
        if (isAsync()) {
            // What was acknowledged stays, and is tried again after the interval.
            unsyncedSinceNanos = runtime.nanos();
        } else {
            buffers.discardUnsynced();
        }
    }

    /** Does what can wait until a turn's updates are acknowledged. */
    public void runMaintenance() throws IOException {
        flusher.advance(dotSequence.state());
        trees.runQueuedTasks(queue, dotSequence.state().commitNumber(), buffers);
    }

    /** Lets the tables soon take over what is in the log. From any thread. */
    public void requestFlush() {
        flusher.requestFlush();
        runtime.wakeWriter();
    }

    /** Whether the queue is closed and empty, and {@link #finish} is to follow. */
    public boolean isFinished() {
        return queue.isFinished();
    }

    /** Brings everything into the tables, and marks the shard as cleanly shut down. */
    public void finish() throws IOException {
        if (failed) {
            return;
        }
        terminated = true;
        if (!buffers.unsyncedBatch().isEmpty()) {
            prepareLogEntry();
            sync();
        }
        if (buffers.unsyncedBatch().isEmpty() && flusher.flushAll(dotSequence.state())) {
            groupCommit.commitCleanShutdown();
            trees.rejectQueuedTasks(queue);
        } else {
            stop(new IllegalStateException("the disk or LMDB's map is full"));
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
     * The disk is damaged or the program is wrong: nothing is written any more, and whoever waits
     * is told.
     */
    public void stop(Throwable cause) {
        failed = true;
        terminated = true;
        queue.close();
        runtime.logger()
                .log(
                        System.Logger.Level.ERROR,
                        "the shard has stopped and accepts no more requests; check its disk, then restart the node"
                                + (buffers.unsyncedBatch().isEmpty() || !isAsync()
                                        ? ""
                                        : ". Writes of the last interval are lost"),
                        cause);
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

    /** Whether it has stopped for a fault. */
    boolean hasFailed() {
        return failed;
    }

    /** Whether it will not write any more, for a fault or since the shard is closed. */
    boolean isTerminated() {
        return terminated;
    }

    /** Updates made durable. */
    long updates() {
        return updates.sum();
    }

    /** Groups made durable. */
    long commits() {
        return commits.sum();
    }
}

package coterie.storage.core.memtable;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.ChangeIndexStep;
import coterie.storage.PendingRepairChange;
import coterie.storage.RegisterRowUpdate;
import coterie.storage.RegisterUpdateListener;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.merkle.Rehash;
import coterie.storage.merkle.SegmentQuery;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.TreeView;
import coterie.storage.scan.ScrubScan;
import coterie.storage.scan.ShardTable;
import coterie.storage.update.CommitStep;
import coterie.storage.update.UpdateOutcome;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The FIFO queue of commits for a shard's writer, bounded in count and in bytes. */
public final class UpdateQueue {

    /**
     * The maximum number of updates in a batch: enough to amortize a sync, and few enough to bound
     * its latency.
     */
    public static final int MAX_BATCH_UPDATES = 1_024;

    /** The size at which a batch ends. A batch includes at least one update, however large. */
    public static final long MAX_BATCH_BYTES = 8L << 20;

    public static final int MAX_TREE_TASKS = 4_096;

    /** The accounted size of a queued update, excluding its values. */
    private static final long OVERHEAD_BYTES = 256;

    /** An item in the queue. */
    public sealed interface Work {

        /** Returns the size that counts against the queue's byte limit. */
        long bytes();

        /** Whether this item may use the disk space reserved for deletes. */
        boolean canUseReservedSpace();

        /**
         * Returns a result with this outcome for each of the item's listeners. The caller delivers
         * them.
         */
        Stream<AppliedUpdate> finishWith(UpdateOutcome outcome);
    }

    /**
     * One queued commit.
     *
     * @param bytes its accounted size in the queue
     */
    public record QueuedCommit(List<CommitStep> steps, long bytes) implements Work {

        public static QueuedCommit of(List<CommitStep> steps) {
            long bytes = 0;
            for (int i = 0; i < steps.size(); i++) {
                bytes += OVERHEAD_BYTES + steps.get(i).update().sizeBytes();
            }
            return new QueuedCommit(steps, bytes);
        }

        @Override
        public boolean canUseReservedSpace() {
            for (int i = 0; i < steps.size(); i++) {
                if (!steps.get(i).update().canUseReservedSpace()) {
                    return false;
                }
            }
            return true;
        }

        @Override
        public Stream<AppliedUpdate> finishWith(UpdateOutcome outcome) {
            return steps.stream()
                    .map(step ->
                            new AppliedUpdate.FinishedEarly(step.listener()::onCompleted, outcome));
        }
    }

    /** One queued update of a partition's register rows. */
    public record QueuedRegisterUpdate<A>(
            PartitionId partition, RegisterRowUpdate<A> update, RegisterUpdateListener<A> listener)
            implements Work {

        @Override
        public long bytes() {
            return OVERHEAD_BYTES + update.sizeBytes();
        }

        @Override
        public boolean canUseReservedSpace() {
            return update.canUseReservedSpace();
        }

        @Override
        public Stream<AppliedUpdate> finishWith(UpdateOutcome outcome) {
            return Stream.of(new AppliedUpdate.FinishedEarly(listener::onFailed, outcome));
        }
    }

    /** One queued step of building or removing a change index. */
    public record QueuedIndexStep(ChangeIndexStep step, RegisterUpdateListener<Boolean> listener)
            implements Work {
        @Override
        public long bytes() {
            return OVERHEAD_BYTES * ChangeIndexStep.MAX_ROWS;
        }

        @Override
        public boolean canUseReservedSpace() {
            return step.feedId() == 0;
        }

        @Override
        public Stream<AppliedUpdate> finishWith(UpdateOutcome outcome) {
            return Stream.of(new AppliedUpdate.FinishedEarly(listener::onFailed, outcome));
        }
    }

    /** One queued change to the pending repairs. */
    public record QueuedRepairChange(PendingRepairChange change, Runnable onDurable)
            implements Work {

        @Override
        public long bytes() {
            return OVERHEAD_BYTES;
        }

        @Override
        public boolean canUseReservedSpace() {
            return true;
        }

        /** The callback is only for success, so a failure is not reported. */
        @Override
        public Stream<AppliedUpdate> finishWith(UpdateOutcome outcome) {
            return Stream.empty();
        }
    }

    /** A request to the writer about its Merkle trees. */
    public sealed interface TreeTask {

        Consumer<?> listener();

        /** A request for one tree node. */
        record QueryTask(ShardTable table, TreeQuery query, Consumer<@Nullable TreeView> listener)
                implements TreeTask {}

        /** A request for digests within collections. */
        record SegmentTask(
                ShardTable table,
                SegmentQuery query,
                Consumer<SegmentQuery.@Nullable Result> listener)
                implements TreeTask {}

        /** A request to compare the records that a step of the scrub has checked with the trees. */
        record AuditTask(
                ScrubScan scan,
                ScrubScan.Result checked,
                Consumer<ScrubScan.@Nullable Result> listener)
                implements TreeTask {}

        /** A request for one step of recomputing leaves. */
        record RehashTask(
                ShardTable table, Rehash rehash, Consumer<Rehash.@Nullable StepResult> listener)
                implements TreeTask {}
    }

    /** The result of offering an item to the queue. */
    public enum OfferResult {
        ACCEPTED,
        OVERLOADED,
        CLOSED
    }

    private final StorageSettings.QueueBounds bounds;
    private final ReentrantLock lock = new ReentrantLock();
    private final Runnable wakeWriter;
    private final ArrayDeque<Work> waiting = new ArrayDeque<>();
    private final ArrayDeque<TreeTask> treeTasks = new ArrayDeque<>();
    private long waitingBytes;
    private boolean closed;

    /**
     * @param wakeWriter called, on any thread, when work becomes available
     */
    public UpdateQueue(StorageSettings.QueueBounds bounds, Runnable wakeWriter) {
        this.bounds = bounds;
        this.wakeWriter = wakeWriter;
    }

    /**
     * Queues an update unless that would exceed a limit. An empty queue accepts an update of any
     * size. Changes to pending repairs bypass the limits, because they are rare and must not be
     * lost.
     */
    public OfferResult offer(Work work) {
        boolean wasEmpty;
        lock.lock();
        try {
            if (closed) {
                return OfferResult.CLOSED;
            }
            boolean exceedsByteLimit =
                    waitingBytes + work.bytes() > bounds.bytes() && !waiting.isEmpty();
            boolean exceedsLimits = waiting.size() >= bounds.updates() || exceedsByteLimit;
            if (exceedsLimits && !(work instanceof QueuedRepairChange)) {
                return OfferResult.OVERLOADED;
            }
            waiting.addLast(work);
            waitingBytes += work.bytes();
            wasEmpty = waiting.size() == 1;
        } finally {
            lock.unlock();
        }
        if (wasEmpty) {
            wakeWriter.run();
        }
        return OfferResult.ACCEPTED;
    }

    /** Queues a Merkle tree request, unless too many are queued. */
    public OfferResult offerTreeTask(TreeTask task) {
        lock.lock();
        try {
            if (closed) {
                return OfferResult.CLOSED;
            }
            if (treeTasks.size() >= MAX_TREE_TASKS) {
                return OfferResult.OVERLOADED;
            }
            treeTasks.addLast(task);
        } finally {
            lock.unlock();
        }
        wakeWriter.run();
        return OfferResult.ACCEPTED;
    }

    /** Removes and returns the oldest Merkle tree request, or null. */
    public @Nullable TreeTask pollTreeTask() {
        lock.lock();
        try {
            return treeTasks.pollFirst();
        } finally {
            lock.unlock();
        }
    }

    /** Whether the writer has to act, because something is queued or the queue is closed. */
    public boolean hasWork() {
        lock.lock();
        try {
            return closed || !waiting.isEmpty() || !treeTasks.isEmpty();
        } finally {
            lock.unlock();
        }
    }

    /** Removes and returns the next batch, which may be empty. */
    public List<Work> takeBatch() {
        List<Work> batch = new ArrayList<>();
        lock.lock();
        try {
            long bytes = 0;
            while (!waiting.isEmpty()
                    && batch.size() < MAX_BATCH_UPDATES
                    && bytes < MAX_BATCH_BYTES) {
                Work next = waiting.removeFirst();
                bytes += next.bytes();
                batch.add(next);
            }
            waitingBytes -= bytes;
        } finally {
            lock.unlock();
        }
        return batch;
    }

    /** Removes and returns the key's commits whose callers have stopped waiting. */
    public List<Work> removeAbandonedCommits(Key key) {
        List<Work> removed = new ArrayList<>(1);
        lock.lock();
        try {
            for (Iterator<Work> queued = waiting.iterator(); queued.hasNext(); ) {
                if (queued.next() instanceof QueuedCommit pending
                        && pending.steps().getFirst().slot().key().equals(key)
                        && !pending.steps().getFirst().listener().isCallerWaiting()) {
                    queued.remove();
                    waitingBytes -= pending.bytes();
                    removed.add(pending);
                }
            }
        } finally {
            lock.unlock();
        }
        return removed;
    }

    /** Returns unprocessed items to the front of the queue, in their original order. */
    public void requeue(List<Work> unprocessed) {
        if (unprocessed.isEmpty()) {
            return;
        }
        lock.lock();
        try {
            for (Work work : unprocessed.reversed()) {
                waiting.addFirst(work);
                waitingBytes += work.bytes();
            }
        } finally {
            lock.unlock();
        }
    }

    /** Runs the task while the writer is blocked from dequeuing. For tests. */
    public void runWithLock(Runnable task) {
        lock.lock();
        try {
            task.run();
        } finally {
            lock.unlock();
        }
    }

    /**
     * Rejects further updates. Queued updates are still processed, but the caller must wake the
     * writer.
     */
    public void close() {
        lock.lock();
        try {
            closed = true;
        } finally {
            lock.unlock();
        }
    }

    /** Whether the queue is closed and has no updates left. */
    public boolean isFinished() {
        lock.lock();
        try {
            return closed && waiting.isEmpty();
        } finally {
            lock.unlock();
        }
    }

    /** Returns the number of queued updates. */
    public int size() {
        lock.lock();
        try {
            return waiting.size();
        } finally {
            lock.unlock();
        }
    }
}

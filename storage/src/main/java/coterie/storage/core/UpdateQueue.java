package coterie.storage.core;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.ChangeIndexStep;
import coterie.storage.CommitStep;
import coterie.storage.PendingRepairChange;
import coterie.storage.RegisterRowUpdate;
import coterie.storage.RegisterUpdateListener;
import coterie.storage.UpdateOutcome;
import coterie.storage.merkle.Rehash;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.TreeView;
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
     * The most updates of one transaction: enough to share a sync, few enough to keep its latency
     * in bounds.
     */
    static final int MAX_BATCH_UPDATES = 1_024;

    /** The bytes after which a transaction takes no more updates, though it always takes one. */
    static final long MAX_BATCH_BYTES = 8L << 20;

    /** The most requests that wait. */
    static final int MAX_TREE_TASKS = 4_096;

    /** What a queued update weighs besides its values. */
    private static final long OVERHEAD_BYTES = 256;

    /** An item in the queue. */
    public sealed interface Work {

        /** What it weighs in the queue. */
        long bytes();

        /** Whether it may draw on the space that is reserved for deletes when the disk is full. */
        boolean canUseReservedSpace();

        /** All that wait for it, told that it ended so. */
        Stream<AppliedUpdate> finishWith(UpdateOutcome outcome);
    }

    /**
     * One queued commit.
     *
     * @param bytes its accounted size in the queue
     */
    record QueuedCommit(List<CommitStep> steps, long bytes) implements Work {

        static QueuedCommit of(List<CommitStep> steps) {
            long bytes = 0;
            for (CommitStep step : steps) {
                bytes += OVERHEAD_BYTES + step.update().sizeBytes();
            }
            return new QueuedCommit(steps, bytes);
        }

        @Override
        public boolean canUseReservedSpace() {
            for (CommitStep step : steps) {
                if (!step.update().canUseReservedSpace()) {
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

    /** One queued update of the cells of a partition. */
    record QueuedRegisterUpdate<A>(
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
    record QueuedIndexStep(ChangeIndexStep step, RegisterUpdateListener<Boolean> listener)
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
    record QueuedRepairChange(PendingRepairChange change, Runnable onDurable) implements Work {

        @Override
        public long bytes() {
            return OVERHEAD_BYTES;
        }

        @Override
        public boolean canUseReservedSpace() {
            return true;
        }

        /** Nobody hears of it then. */
        @Override
        public Stream<AppliedUpdate> finishWith(UpdateOutcome outcome) {
            return Stream.empty();
        }
    }

    /** A request to the writer about its Merkle trees. */
    sealed interface TreeTask {

        /** Who is to hear the answer. */
        Consumer<?> listener();

        /** A request for one tree node. */
        record QueryTask(TreeQuery query, Consumer<@Nullable TreeView> listener)
                implements TreeTask {}

        /** A request for one step of recomputing leaves. */
        record RehashTask(Rehash rehash, Consumer<Rehash.@Nullable StepResult> listener)
                implements TreeTask {}
    }

    /** The result of offering an item to the queue. */
    enum OfferResult {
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
     * An empty one.
     *
     * @param wakeWriter called when there is work again for whoever takes it out; from any thread
     */
    UpdateQueue(StorageSettings.QueueBounds bounds, Runnable wakeWriter) {
        this.bounds = bounds;
        this.wakeWriter = wakeWriter;
    }

    /**
     * Queues an update, unless one of the bounds would be passed; an empty queue takes any update.
     * What is owed is always taken: there is little of it, and none may be lost.
     */
    OfferResult offer(Work work) {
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

    /** Queues a request, unless too many wait. */
    OfferResult offerTreeTask(TreeTask task) {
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

    /** The request that waits longest, or null if none does. */
    @Nullable TreeTask pollTreeTask() {
        lock.lock();
        try {
            return treeTasks.pollFirst();
        } finally {
            lock.unlock();
        }
    }

    /** Whether anything is queued or asked, or nothing will be any more. */
    boolean hasWork() {
        lock.lock();
        try {
            return closed || !waiting.isEmpty() || !treeTasks.isEmpty();
        } finally {
            lock.unlock();
        }
    }

    /** Takes out what makes up the next batch, perhaps nothing. */
    List<Work> takeBatch() {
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

    /** Takes out the newest commit of the key that nobody waits for, or returns null. */
    @Nullable Work removeAbandonedCommit(Key key) {
        lock.lock();
        try {
            for (Iterator<Work> newestFirst = waiting.descendingIterator();
                    newestFirst.hasNext(); ) {
                if (newestFirst.next() instanceof QueuedCommit pending
                        && pending.steps().getFirst().slot().key().equals(key)
                        && !pending.steps().getFirst().listener().isCallerWaiting()) {
                    newestFirst.remove();
                    waitingBytes -= pending.bytes();
                    return pending;
                }
            }
            return null;
        } finally {
            lock.unlock();
        }
    }

    /** What was taken out and not begun comes first again. */
    void requeue(List<Work> unprocessed) {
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

    /** Runs the task while nothing can be taken out. For tests. */
    void runWithLock(Runnable task) {
        lock.lock();
        try {
            task.run();
        } finally {
            lock.unlock();
        }
    }

    /**
     * Takes no more updates. Those that wait are still taken out, once the caller has woken the
     * writer.
     */
    void close() {
        lock.lock();
        try {
            closed = true;
        } finally {
            lock.unlock();
        }
    }

    /** Whether it is closed and nothing waits any more. */
    boolean isFinished() {
        lock.lock();
        try {
            return closed && waiting.isEmpty();
        } finally {
            lock.unlock();
        }
    }

    /** How many updates wait. */
    int size() {
        lock.lock();
        try {
            return waiting.size();
        } finally {
            lock.unlock();
        }
    }
}

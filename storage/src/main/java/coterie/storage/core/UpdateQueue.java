package coterie.storage.core;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.CellListener;
import coterie.storage.CellUpdate;
import coterie.storage.CommitStep;
import coterie.storage.IndexStep;
import coterie.storage.PendingRepairChange;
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
    static final int MAX_REQUESTS = 4_096;

    /** What a queued update weighs besides its values. */
    private static final long OVERHEAD_BYTES = 256;

    /** An item in the queue. */
    public sealed interface Work {

        /** What it weighs in the queue. */
        long bytes();

        /** Whether it may draw on the space that is reserved for deletes when the disk is full. */
        boolean mayUseReserve();

        /** All that wait for it, told that it ended so. */
        Stream<AppliedUpdate> ended(UpdateOutcome outcome);
    }

    /**
     * One queued commit.
     *
     * @param bytes its accounted size in the queue
     */
    record Pending(List<CommitStep> steps, long bytes) implements Work {

        static Pending of(List<CommitStep> steps) {
            long bytes = 0;
            for (CommitStep step : steps) {
                bytes += OVERHEAD_BYTES + step.update().sizeBytes();
            }
            return new Pending(steps, bytes);
        }

        @Override
        public boolean mayUseReserve() {
            for (CommitStep step : steps) {
                if (!step.update().mayUseReserve()) {
                    return false;
                }
            }
            return true;
        }

        @Override
        public Stream<AppliedUpdate> ended(UpdateOutcome outcome) {
            return steps.stream()
                    .map(step -> new AppliedUpdate.Ended(step.listener()::completed, outcome));
        }
    }

    /** One queued update of the cells of a partition. */
    record PendingCells<A>(PartitionId partition, CellUpdate<A> update, CellListener<A> listener)
            implements Work {

        @Override
        public long bytes() {
            return OVERHEAD_BYTES + update.sizeBytes();
        }

        @Override
        public boolean mayUseReserve() {
            return update.mayUseReserve();
        }

        @Override
        public Stream<AppliedUpdate> ended(UpdateOutcome outcome) {
            return Stream.of(new AppliedUpdate.Ended(listener::failed, outcome));
        }
    }

    /** One queued step of building or removing a change index. */
    record PendingIndexStep(IndexStep step, CellListener<Boolean> listener) implements Work {
        @Override
        public long bytes() {
            return OVERHEAD_BYTES * IndexStep.MAX_ROWS;
        }

        @Override
        public boolean mayUseReserve() {
            return step.feedId() == 0;
        }

        @Override
        public Stream<AppliedUpdate> ended(UpdateOutcome outcome) {
            return Stream.of(new AppliedUpdate.Ended(listener::failed, outcome));
        }
    }

    /** One queued change to the pending repairs. */
    record QueuedRepairChange(PendingRepairChange change, Runnable durable) implements Work {

        @Override
        public long bytes() {
            return OVERHEAD_BYTES;
        }

        @Override
        public boolean mayUseReserve() {
            return true;
        }

        /** Nobody hears of it then. */
        @Override
        public Stream<AppliedUpdate> ended(UpdateOutcome outcome) {
            return Stream.empty();
        }
    }

    /** A request to the writer about its Merkle trees. */
    sealed interface TreeTask {

        /** Who is to hear the answer. */
        Consumer<?> listener();

        /** A request for one tree node. */
        record OfTree(TreeQuery query, Consumer<@Nullable TreeView> listener) implements TreeTask {}

        /** A request for one step of recomputing leaves. */
        record OfRehash(Rehash rehash, Consumer<Rehash.@Nullable Step> listener)
                implements TreeTask {}
    }

    /** The result of offering an item to the queue. */
    enum Offer {
        TAKEN,
        OVERLOADED,
        CLOSED
    }

    private final StorageSettings.QueueBounds bounds;
    private final ReentrantLock lock = new ReentrantLock();
    private final Runnable wake;
    private final ArrayDeque<Work> waiting = new ArrayDeque<>();
    private final ArrayDeque<TreeTask> requests = new ArrayDeque<>();
    private long waitingBytes;
    private boolean closed;

    /**
     * An empty one.
     *
     * @param wake called when there is work again for whoever takes it out; from any thread
     */
    UpdateQueue(StorageSettings.QueueBounds bounds, Runnable wake) {
        this.bounds = bounds;
        this.wake = wake;
    }

    /**
     * Queues an update, unless one of the bounds would be passed; an empty queue takes any update.
     * What is owed is always taken: there is little of it, and none may be lost.
     */
    Offer offer(Work work) {
        boolean isFirst;
        lock.lock();
        try {
            if (closed) {
                return Offer.CLOSED;
            }
            boolean overBytes = waitingBytes + work.bytes() > bounds.bytes() && !waiting.isEmpty();
            boolean overBounds = waiting.size() >= bounds.updates() || overBytes;
            if (overBounds && !(work instanceof QueuedRepairChange)) {
                return Offer.OVERLOADED;
            }
            waiting.addLast(work);
            waitingBytes += work.bytes();
            isFirst = waiting.size() == 1;
        } finally {
            lock.unlock();
        }
        if (isFirst) {
            wake.run();
        }
        return Offer.TAKEN;
    }

    /** Queues a request, unless too many wait. */
    Offer ask(TreeTask request) {
        lock.lock();
        try {
            if (closed) {
                return Offer.CLOSED;
            }
            if (requests.size() >= MAX_REQUESTS) {
                return Offer.OVERLOADED;
            }
            requests.addLast(request);
        } finally {
            lock.unlock();
        }
        wake.run();
        return Offer.TAKEN;
    }

    /** The request that waits longest, or null if none does. */
    @Nullable TreeTask request() {
        lock.lock();
        try {
            return requests.pollFirst();
        } finally {
            lock.unlock();
        }
    }

    /** Whether anything is queued or asked, or nothing will be any more. */
    boolean hasWork() {
        lock.lock();
        try {
            return closed || !waiting.isEmpty() || !requests.isEmpty();
        } finally {
            lock.unlock();
        }
    }

    /** Takes out what makes up the next batch, perhaps nothing. */
    List<Work> take() {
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
    @Nullable Work removeUnwanted(Key key) {
        lock.lock();
        try {
            for (Iterator<Work> newest = waiting.descendingIterator(); newest.hasNext(); ) {
                if (newest.next() instanceof Pending pending
                        && pending.steps().getFirst().slot().key().equals(key)
                        && !pending.steps().getFirst().listener().isStillWanted()) {
                    newest.remove();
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
    void putBack(List<Work> left) {
        if (left.isEmpty()) {
            return;
        }
        lock.lock();
        try {
            for (Work work : left.reversed()) {
                waiting.addFirst(work);
                waitingBytes += work.bytes();
            }
        } finally {
            lock.unlock();
        }
    }

    /** Runs the task while nothing can be taken out. For tests. */
    void holding(Runnable task) {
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

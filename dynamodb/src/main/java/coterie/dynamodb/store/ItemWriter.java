package coterie.dynamodb.store;

import static java.util.concurrent.CompletableFuture.completedFuture;

import coterie.dynamodb.table.Table;
import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.Item;
import coterie.ring.Key;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Changes single items: it reads the item, applies mutations, and writes on the condition that the
 * item is unchanged.
 *
 * <p>The mutations of one item queue up and share a read and a write, so that the clients of a hot
 * item do not starve each other.
 */
final class ItemWriter {
    private static final int MAX_BATCH = 64;
    private static final int MAX_WAITING = 4_096;

    /** Each mutation of a batch keeps its own version of the item. */
    private static final long MAX_BATCH_HEAP_BYTES = 16 << 20;

    /**
     * A batch uses the earliest deadline of its mutations, so a mutation with less time left than
     * this is rejected.
     */
    private static final long MIN_REMAINING_NANOS = Loop.SECOND;

    private final Loop loop;
    private final EntryCollector collector;
    private final WritePacing pacing = new WritePacing();
    private final Map<Key, Deque<Waiter>> queues = new HashMap<>();

    private record Waiter(
            Mutation mutation, long deadline, CompletableFuture<Mutation.Result> result) {}

    ItemWriter(Loop loop, EntryCollector collector) {
        this.loop = loop;
        this.collector = collector;
    }

    /** May be called on any event loop. The result completes on the caller's loop. */
    CompletableFuture<Mutation.Result> submit(Scope scope, Mutation mutation) {
        Waiter waiter = new Waiter(mutation, scope.deadline, new CompletableFuture<>());
        if (scope.loop.equals(loop)) {
            enqueue(waiter);
            return waiter.result();
        }
        CompletableFuture<Mutation.Result> result =
                waiter.result().whenCompleteAsync((_, _) -> {}, scope.loop::post);
        loop.post(() -> enqueue(waiter));
        return result;
    }

    private void enqueue(Waiter waiter) {
        Key key = waiter.mutation().key();
        Deque<Waiter> queue = queues.get(key);
        if (queue == null) {
            queue = new ArrayDeque<>(List.of(waiter));
            queues.put(key, queue);
            runBatch(key, queue);
        } else if (queue.size() < MAX_WAITING) {
            queue.add(waiter);
        } else {
            waiter.result().completeExceptionally(Scope.contentionError());
        }
    }

    /**
     * No mutation joins a batch after its read has started, because the read could be stale for
     * that mutation.
     */
    private void runBatch(Key key, Deque<Waiter> queue) {
        long start = loop.nanos();
        long remainingNanos = Scope.TIMEOUT_NANOS;
        List<Waiter> batch = new ArrayList<>();
        while (!queue.isEmpty() && batch.size() < MAX_BATCH) {
            Waiter waiter = queue.remove();
            if (waiter.deadline() - start < MIN_REMAINING_NANOS) {
                waiter.result().completeExceptionally(Scope.contentionError());
            } else {
                batch.add(waiter);
                remainingNanos = Math.min(remainingNanos, waiter.deadline() - start);
            }
        }
        if (batch.isEmpty()) {
            queues.remove(key);
            return;
        }
        Scope scope = new Scope(loop, start + remainingNanos);
        Table table =
                batch.stream()
                        .map(waiter -> waiter.mutation().table())
                        .max(
                                Comparator.comparingLong(Table::revision)
                                        .thenComparingLong(Table::asOfMillis))
                        .orElseThrow();
        boolean isBlindWrite =
                table.indexes().isEmpty()
                        && batch.stream()
                                .allMatch(waiter ->
                                        waiter.mutation().kind() == Mutation.Kind.OVERWRITE);
        CompletableFuture<Boolean> attempt =
                (isBlindWrite ? completedFuture(StoredItem.UNREAD) : scope.readItem(table, key))
                        .thenCompose(old -> apply(scope, table, old, batch));
        Futures.detach(
                attempt.handle(
                                (isDone, failure) -> {
                                    scope.releaseMemory();
                                    if (failure != null) {
                                        batch.forEach(waiter ->
                                                waiter.result().completeExceptionally(failure));
                                    }
                                    batch.removeIf(waiter -> waiter.result().isDone());
                                    batch.reversed().forEach(queue::addFirst);
                                    return pacing.pauseNanos(
                                            loop, key, start, failure == null && !isDone);
                                })
                        .thenCompose(loop::delay)
                        .thenRun(() -> runBatch(key, queue)));
    }

    /**
     * Applies the batch, and returns false after a write conflict. Errors are also reported only
     * after the write, because they may depend on earlier mutations of the batch that are never
     * stored.
     */
    private CompletableFuture<Boolean> apply(
            Scope scope, Table table, StoredItem old, List<Waiter> batch) {
        List<Runnable> responses = new ArrayList<>();
        Item item = old.item();
        // A failed condition reveals the item too, so it must be repaired; see ItemRepair.
        boolean needsWrite = WritePlan.isOutdated(loop.node, table, old);
        long heapBytes = 0;
        for (Waiter waiter : batch) {
            try {
                Mutation.Result result =
                        new Mutation.Result(item, waiter.mutation().function().apply(item));
                responses.add(() -> waiter.result().complete(result));
                item = result.after();
                needsWrite = true;
            } catch (DynamoException rejected) {
                responses.add(() -> waiter.result().completeExceptionally(rejected));
            }
            heapBytes += item.heapBytes();
            if (heapBytes > MAX_BATCH_HEAP_BYTES) {
                break;
            }
        }
        scope.addReservedBytes(old.item().heapBytes() + heapBytes);
        CompletableFuture<Boolean> written =
                needsWrite
                        ? new WritePlan(loop, table, batch.getFirst().mutation().key(), old, item)
                                .execute(scope, collector)
                        : completedFuture(true);
        return written.thenApply(isWritten -> {
            if (isWritten) {
                responses.forEach(Runnable::run);
            }
            return isWritten;
        });
    }
}

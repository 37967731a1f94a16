package coterie.dynamodb.store;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import coterie.cluster.api.Failure;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.RangeOutcome;
import coterie.cluster.api.RangeRequest;
import coterie.cluster.api.SnapshotOutcome;
import coterie.cluster.api.StrongKeys;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongOutcome.Found;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.TransactionOutcome;
import coterie.cluster.api.TransactionRequest;
import coterie.cluster.api.TransactionRequest.Part;
import coterie.cluster.environment.Backoff;
import coterie.cluster.register.Condition;
import coterie.dynamodb.table.Table;
import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.ErrorType;
import coterie.features.strong.transaction.TransactionRecord;
import coterie.ring.Key;
import coterie.storage.memory.Quota;
import coterie.storage.memory.ReadWindow;
import coterie.storage.memory.Reservation;
import coterie.storage.scan.KeyRange;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Gives one request or background step access to strong keys, with a deadline and memory
 * accounting. Nothing is sent after the deadline. The delays in {@link JobRunner} and {@link
 * EntryCollector} rely on that.
 *
 * <p>A failure is a {@code ThrottlingException} only if nothing was changed.
 */
public final class Scope {
    static final long TIMEOUT_NANOS = 5 * Loop.SECOND;

    private static final long POLL_NANOS = 50 * Loop.MILLI;
    private static final Backoff RETRY_BACKOFF = new Backoff(4 * Loop.MILLI, 256 * Loop.MILLI);

    final Loop loop;
    final long deadline;
    private final StrongKeys strongKeys;
    private final AtomicLong receivedBytes = new AtomicLong();
    private final Reservation memory;
    private final ReadWindow reads;

    /** Without the values that wait for the loop. */
    private long reservedBytes;

    private boolean isThrottled;

    public Scope(Loop loop) {
        this(loop, loop.nanos() + TIMEOUT_NANOS);
    }

    Scope(Loop loop, long deadline) {
        this.loop = loop;
        this.deadline = deadline;
        this.memory = new Reservation(loop.node.itemMemory());
        this.reads = new ReadWindow(loop.node.itemMemory());
        this.strongKeys = loop.node.strongKeys();
    }

    long remainingNanos() {
        return deadline - loop.nanos();
    }

    /** No further attempt should start once this is true. */
    boolean isPastHalfTimeout() {
        return remainingNanos() < TIMEOUT_NANOS / 2;
    }

    CompletableFuture<Void> backOff(int failures) {
        return loop.delay(RETRY_BACKOFF.jitteredDelayNanos(failures, loop.random()));
    }

    /** Reserves memory until {@link #releaseMemory}, or throttles the request. */
    public void reserveMemory(long bytes) {
        if (!memory.tryAdd(bytes)) {
            isThrottled = true;
            throw error(Failure.Overloaded.OVERLOADED);
        }
        reservedBytes += bytes;
    }

    void addReservedBytes(long bytes) {
        reservedBytes += bytes;
        memory.add(bytes);
    }

    long reservedBytes() {
        return reservedBytes;
    }

    void reduceReservationTo(long bytes) {
        addReservedBytes(bytes - reservedBytes);
    }

    public void releaseMemory() {
        reduceReservationTo(0);
    }

    /** Returns the time by which items expire, as soon as the node has it. */
    public CompletableFuture<Long> awaitExpiryTime() {
        return awaitTime(loop.node::expiryMillis);
    }

    CompletableFuture<Long> awaitTime(LongSupplier clock) {
        long millis = clock.getAsLong();
        if (millis != Value.NO_TIME) {
            return completedFuture(millis);
        }
        return isPastHalfTimeout()
                ? failedFuture(serverError(Failure.NotReady.NO_CLUSTER_TIME))
                : loop.delay(POLL_NANOS).thenCompose(_ -> awaitTime(clock));
    }

    CompletableFuture<Optional<Found>> read(Key key) {
        CompletableFuture<LongConsumer> turn = new CompletableFuture<>();
        reads.submit(turn::complete);
        return turn.thenCompose(onRead ->
                        readNow(key)
                                .whenComplete((outcome, _) ->
                                        onRead.accept(outcome == null ? 0 : sizeBytes(outcome))))
                .thenApply(outcome -> {
                    if (outcome instanceof Failure.Contended) {
                        throw contentionError();
                    }
                    return successful(outcome) instanceof Found found
                            ? Optional.of(found)
                            : Optional.empty();
                });
    }

    /** After one read was throttled, the others that wait would only add to the overload. */
    private CompletableFuture<Object> readNow(Key key) {
        if (isThrottled) {
            return completedFuture(Failure.Overloaded.OVERLOADED);
        }
        return send((nanos, listener) ->
                        strongKeys.execute(
                                new StrongRequest(key, StrongRequest.Read.READ, null, nanos),
                                listener::accept))
                .thenApply(outcome -> {
                    isThrottled |= outcome instanceof Failure failure && failure.isOverload();
                    return outcome;
                });
    }

    CompletableFuture<StoredItem> readItem(Table table, Key key) {
        return read(key).thenApply(found -> StoredItem.of(table, found.orElse(null)));
    }

    /**
     * Writes or deletes a key, and returns whether the condition held. An unknown outcome is never
     * retried, because an update could apply twice.
     */
    CompletableFuture<Boolean> write(Key key, Condition condition, Value value) {
        StrongRequest.Change change = new StrongRequest.Change(condition, value);
        return send((nanos, listener) ->
                        strongKeys.execute(
                                new StrongRequest(key, change, null, nanos), listener::accept))
                .thenApply(outcome -> successful(outcome) instanceof StrongOutcome.Changed);
    }

    CompletableFuture<Void> deleteAll(Collection<Key> obsolete) {
        return Futures.forEach(
                obsolete, key -> write(key, Condition.Always.ALWAYS, Tombstone.TOMBSTONE));
    }

    CompletableFuture<RangeOutcome.Page> range(KeyRange range, int limit, int maxBytes) {
        return send((nanos, listener) ->
                        strongKeys.rangeStrong(
                                new RangeRequest(range, limit, maxBytes, null, nanos),
                                listener::accept))
                .thenApply(outcome -> (RangeOutcome.Page) successful(outcome));
    }

    CompletableFuture<ListOutcome.Listed> list(String bucket, byte @Nullable [] after, int limit) {
        return send((nanos, listener) ->
                        strongKeys.listStrong(
                                new ListRequest(bucket, new byte[0], after, limit, nanos),
                                listener::accept))
                .thenApply(outcome -> (ListOutcome.Listed) successful(outcome));
    }

    CompletableFuture<SnapshotOutcome> snapshot(List<Key> snapshotKeys) {
        return send((nanos, listener) -> strongKeys.snapshot(snapshotKeys, nanos, listener::accept))
                .thenApply(SnapshotOutcome.class::cast);
    }

    /** Runs a transaction, and returns the key whose condition failed, if any. */
    CompletableFuture<Optional<Key>> transact(List<Part> parts) {
        return transact(parts, newTransactionId(), 0);
    }

    /** The id contains a space, so it cannot collide with a client's transaction id. */
    private String newTransactionId() {
        return "dynamodb " + new UUID(loop.random().nextLong(), loop.random().nextLong());
    }

    private CompletableFuture<Optional<Key>> transact(List<Part> parts, String id, int failures) {
        return send((nanos, listener) ->
                        strongKeys.transact(
                                TransactionRecord.withDigest(
                                        new TransactionRequest(
                                                id,
                                                parts,
                                                null,
                                                failures == 0 ? nanos - nanos / 4 : nanos)),
                                listener::accept))
                .thenCompose(outcome ->
                        switch ((TransactionOutcome) outcome) {
                            case TransactionOutcome.Committed _ ->
                                    completedFuture(Optional.empty());
                            case TransactionOutcome.Rejected rejection ->
                                    completedFuture(Optional.of(rejection.key()));
                            case StrongOutcome.IdInUse _ ->
                                    throw new IllegalStateException(
                                            "the random id " + id + " is in use");
                            case Failure.Overloaded overloaded when failures == 0 ->
                                    throw error(overloaded);
                            case Failure _ when remainingNanos() > RETRY_BACKOFF.maxNanos() ->
                                    backOff(failures)
                                            .thenCompose(_ -> transact(parts, id, failures + 1));
                            case Failure failure -> throw serverError(failure);
                        });
    }

    private CompletableFuture<Object> send(BiConsumer<Long, Consumer<Object>> request) {
        long nanos = remainingNanos();
        if (nanos <= 0) {
            return failedFuture(
                    new DynamoException(
                            ErrorType.INTERNAL_SERVER_ERROR,
                            "The request timed out after 5 seconds"));
        }
        CompletableFuture<Object> result = new CompletableFuture<>();
        request.accept(nanos, outcome -> handOver(outcome, result));
        return result;
    }

    /** Runs on a shard, which may read much faster than the loop decodes. */
    private void handOver(Object outcome, CompletableFuture<Object> result) {
        long bytes = sizeBytes(outcome);
        if (bytes < Quota.MIN_POOLED_BYTES) {
            post(bytes, () -> result.complete(outcome));
        } else if (memory.tryAdd(bytes)) {
            post(
                    bytes,
                    () -> {
                        memory.release(bytes);
                        result.complete(outcome);
                    });
        } else {
            post(0, () -> result.complete(Failure.Overloaded.OVERLOADED));
        }
    }

    /**
     * Runs a task that receives this many bytes, and may also process all earlier ones. Any thread
     * may call it.
     */
    public void post(long bytes, Runnable task) {
        loop.post(receivedBytes.addAndGet(bytes), task);
    }

    private static long sizeBytes(Object outcome) {
        return switch (outcome) {
            case Found found -> found.content().sizeBytes();
            case RangeOutcome.Page page ->
                    page.entries().stream().mapToLong(RangeOutcome.Entry::sizeBytes).sum();
            case SnapshotOutcome.Taken snapshot ->
                    snapshot.values().values().stream().mapToLong(Scope::sizeBytes).sum();
            default -> 0;
        };
    }

    static Object successful(Object outcome) {
        if (outcome instanceof Failure failure) {
            throw error(failure);
        }
        return outcome;
    }

    static DynamoException contentionError() {
        return new DynamoException(
                ErrorType.THROTTLING,
                "The request waited too long for other writes to the same key; nothing was changed");
    }

    private static DynamoException error(Failure failure) {
        return failure.isOverload()
                ? new DynamoException(
                        ErrorType.THROTTLING, "The node is overloaded; nothing was changed")
                : serverError(failure);
    }

    static DynamoException serverError(Failure failure) {
        String reason =
                switch (failure) {
                    case Failure.QuorumNotMet notMet ->
                            notMet.received()
                                    + " of the "
                                    + notMet.required()
                                    + " required replicas responded";
                    case Failure.NotReady notReady -> notReady.reason();
                    case Failure.StorageFull _ -> "the disks of the replicas are full";
                    case Failure.Contended _ -> "transactions held an item for too long";
                    case Failure.Overloaded _ -> "the node is overloaded";
                    case Failure.NoLease _, Failure.InvalidQuorum _, Failure.UnknownMember _ ->
                            failure.toString();
                };
        return new DynamoException(
                ErrorType.INTERNAL_SERVER_ERROR, "The request could not be completed: " + reason);
    }
}

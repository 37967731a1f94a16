package coterie.dynamodb.store;

import static coterie.dynamodb.value.DynamoException.validation;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import coterie.cluster.api.Failure;
import coterie.cluster.api.SnapshotOutcome;
import coterie.cluster.api.StrongOutcome.Found;
import coterie.cluster.api.TransactionRequest;
import coterie.cluster.api.TransactionRequest.Part;
import coterie.cluster.register.Condition;
import coterie.dynamodb.table.StorageKeys;
import coterie.dynamodb.table.Table;
import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.ErrorType;
import coterie.ring.Key;
import coterie.storage.version.Content;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Changes several items atomically. It reads them, evaluates all mutations, and commits on the
 * condition that every item is unchanged.
 *
 * <p>The commit validates the reads, so they need not be a snapshot, which would take longer and
 * conflict more often. A cancellation has no commit, so it is confirmed with a snapshot read.
 */
public final class ItemTransaction {
    private static final String TOKEN_BUCKET = Key.INTERNAL_BUCKET_PREFIX + "requests@";
    private static final long TOKEN_TTL_MILLIS = 600_000;

    private final Scope scope;
    private final EntryCollector collector;
    private final ItemRepair repair;
    private final List<Mutation> mutations;
    private final List<Table> tables;
    private final List<Key> itemKeys;
    private final @Nullable IdempotencyToken token;
    private final long requestBytes;
    private @Nullable Key conflictingKey;
    private int conflictCount;

    /**
     * A {@code ClientRequestToken}, stored as an extra key of the transaction. It cannot serve as
     * Coterie's transaction id, because a retry reads newer item versions and so builds a different
     * transaction.
     */
    public record IdempotencyToken(Key key, Content digest) {
        public static IdempotencyToken of(String caller, String token, byte[] request) {
            byte[] key =
                    Base64.getUrlEncoder()
                            .encode(StorageKeys.sha256((caller + "\0" + token).getBytes(UTF_8)));
            return new IdempotencyToken(
                    Key.of(TOKEN_BUCKET, key), new Content("", StorageKeys.sha256(request)));
        }
    }

    /**
     * The result of each mutation.
     *
     * @param isDuplicateRequest whether the request's token had already been committed, in which
     *     case the items were only read
     */
    public record Result(List<Mutation.Result> changes, boolean isDuplicateRequest) {}

    ItemTransaction(
            Scope scope,
            EntryCollector collector,
            ItemRepair repair,
            List<Mutation> mutations,
            @Nullable IdempotencyToken token) {
        this.scope = scope;
        this.collector = collector;
        this.repair = repair;
        this.mutations = mutations;
        this.tables = mutations.stream().map(Mutation::table).toList();
        this.itemKeys = mutations.stream().map(Mutation::key).toList();
        this.token = token;
        this.requestBytes = scope.reservedBytes();
    }

    /** Reads the items at one instant. */
    static CompletableFuture<List<StoredItem>> read(
            Scope scope, List<Table> tables, List<Key> keys) {
        return snapshot(scope, keys, null).thenApply(found -> decode(scope, tables, keys, found));
    }

    private static List<Key> allKeys(List<Key> items, @Nullable IdempotencyToken token) {
        if (new HashSet<>(items).size() < items.size()) {
            throw validation("Transaction request cannot include multiple operations on one item");
        }
        List<Key> keys = new ArrayList<>(items);
        if (token != null) {
            keys.add(token.key());
        }
        return keys;
    }

    private static CompletableFuture<Map<Key, Found>> snapshot(
            Scope scope, List<Key> items, @Nullable IdempotencyToken token) {
        return scope.snapshot(allKeys(items, token))
                .thenApply(outcome -> {
                    if (outcome instanceof Failure.Contended contended) {
                        // The key may be locked by an earlier attempt of this request.
                        throw TransactionCancellation.conflictAt(
                                items, token == null ? contended.key() : token.key());
                    }
                    if (Scope.successful(outcome) instanceof SnapshotOutcome.Taken taken) {
                        return taken.values();
                    }
                    throw tooLarge();
                });
    }

    private CompletableFuture<Map<Key, Found>> readEach() {
        Map<Key, Found> found = new HashMap<>();
        return Futures.forEach(
                        allKeys(itemKeys, token),
                        key ->
                                scope.read(key)
                                        .thenAccept(read ->
                                                read.ifPresent(value -> {
                                                    scope.reserveMemory(
                                                            value.content().sizeBytes());
                                                    found.put(key, value);
                                                })))
                .thenApply(_ -> found);
    }

    private static List<StoredItem> decode(
            Scope scope, List<Table> tables, List<Key> keys, Map<Key, Found> found) {
        List<StoredItem> items = new ArrayList<>();
        long bytes = 0;
        for (int i = 0; i < keys.size(); i++) {
            items.add(StoredItem.of(tables.get(i), found.get(keys.get(i))));
            bytes += items.getLast().item().sizeBytes();
            checkSize(bytes);
            scope.reserveMemory(items.getLast().item().heapBytes());
        }
        return items;
    }

    CompletableFuture<Result> run() {
        return token == null
                ? attempt(false)
                : scope.awaitTime(scope.loop.node::clusterMillis).thenCompose(_ -> attempt(false));
    }

    private CompletableFuture<Result> attempt(boolean isSnapshot) {
        scope.reduceReservationTo(requestBytes);
        return (isSnapshot ? snapshot(scope, itemKeys, token) : readEach())
                .thenCompose(found -> {
                    // A repair changes the item's version, so the commit fails and is retried.
                    List<StoredItem> stored = decode(scope, tables, itemKeys, found);
                    return repair.repair(tables, itemKeys, stored)
                            .thenCompose(isStale ->
                                    isStale
                                            ? attempt(isSnapshot)
                                            : evaluateAndCommit(found, stored, isSnapshot));
                });
    }

    private CompletableFuture<Result> evaluateAndCommit(
            Map<Key, Found> found, List<StoredItem> stored, boolean isSnapshot) {
        if (isDuplicateRequest(found)) {
            return completedFuture(
                    new Result(
                            stored.stream()
                                    .map(old -> new Mutation.Result(old.item(), old.item()))
                                    .toList(),
                            true));
        }
        List<Mutation.Result> changes;
        try {
            changes = evaluate(stored);
        } catch (DynamoException cancelled) {
            return isSnapshot ? failedFuture(cancelled) : attempt(true);
        }
        // A conflict is reported only after the token check above has ruled out another attempt of
        // this request as its cause.
        if (conflictingKey != null && scope.isPastHalfTimeout()) {
            throw TransactionCancellation.conflictAt(itemKeys, conflictingKey);
        }
        return commit(stored, changes)
                .thenCompose(isCommitted ->
                        isCommitted
                                ? completedFuture(new Result(changes, false))
                                : scope.backOff(conflictCount++).thenCompose(_ -> attempt(false)));
    }

    private boolean isDuplicateRequest(Map<Key, Found> found) {
        Found storedToken = token == null ? null : found.get(token.key());
        if (token == null || storedToken == null) {
            return false;
        }
        if (!Arrays.equals(storedToken.content().bytes(), token.digest().bytes())) {
            throw new DynamoException(
                    ErrorType.IDEMPOTENT_PARAMETER_MISMATCH,
                    "Specified idempotent token was used with different request parameters"
                            + " within the idempotency window");
        }
        return true;
    }

    private List<Mutation.Result> evaluate(List<StoredItem> stored) {
        List<Mutation.Result> changes =
                TransactionCancellation.mapOrCancel(
                        mutations.size(),
                        i ->
                                new Mutation.Result(
                                        stored.get(i).item(),
                                        mutations.get(i).function().apply(stored.get(i).item())));
        checkSize(changes.stream().mapToLong(change -> change.after().sizeBytes()).sum());
        return changes;
    }

    private CompletableFuture<Boolean> commit(
            List<StoredItem> stored, List<Mutation.Result> changes) {
        List<WritePlan> plans = new ArrayList<>();
        List<Part> parts = new ArrayList<>();
        for (int i = 0; i < mutations.size(); i++) {
            Mutation mutation = mutations.get(i);
            if (mutation.kind() == Mutation.Kind.CHECK) {
                parts.add(new Part(mutation.key(), stored.get(i).unchanged(), null));
            } else {
                plans.add(
                        new WritePlan(
                                scope.loop,
                                mutation.table(),
                                mutation.key(),
                                stored.get(i),
                                changes.get(i).after()));
                parts.add(plans.getLast().toTransactionPart());
            }
        }
        if (token != null) {
            // The token must stay valid for ten minutes after the response.
            long expiry =
                    scope.loop.node.clusterMillis()
                            + scope.remainingNanos() / Loop.MILLI
                            + TOKEN_TTL_MILLIS;
            parts.add(
                    new Part(
                            token.key(),
                            Condition.Absent.ABSENT,
                            token.digest().expiringAt(expiry)));
        }
        return WritePlan.execute(
                plans,
                scope,
                collector,
                () ->
                        scope.transact(parts)
                                .thenApply(changedKey -> {
                                    conflictingKey = changedKey.orElse(null);
                                    return changedKey.isEmpty();
                                }));
    }

    private static void checkSize(long bytes) {
        if (bytes > TransactionRequest.MAX_BYTES) {
            throw tooLarge();
        }
    }

    private static DynamoException tooLarge() {
        return validation("Transaction request cannot be larger than 4 MB");
    }
}

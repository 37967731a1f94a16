package coterie.dynamodb.store;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.concurrent.CompletableFuture.completedFuture;

import coterie.cluster.api.StrongOutcome.Found;
import coterie.cluster.api.TransactionRequest.Part;
import coterie.cluster.register.Condition;
import coterie.dynamodb.table.Index;
import coterie.dynamodb.table.Table;
import coterie.dynamodb.table.TableChanges;
import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.ErrorType;
import coterie.ring.Key;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads, caches and changes table descriptions.
 *
 * <p>They are strong keys and not cluster metadata, because a node that is cut off from the
 * metadata log still serves strong keys, and would never learn of a new index.
 */
public final class Catalog {
    /** The bucket of table descriptions, keyed by table name. */
    public static final String BUCKET = Key.INTERNAL_BUCKET_PREFIX + "tables@";

    private static final int MAX_CACHED = 1_000;
    private static final int LISTING_PAGE_SIZE = 128;

    /** How long a cached description is valid, counted from when its read was sent. */
    private static final long CACHE_NANOS = Loop.SECOND;

    /** All cached descriptions have expired after this long, whichever clock measures it. */
    private static final long CACHE_EXPIRY_NANOS = CACHE_NANOS + CACHE_NANOS / 5;

    private final Loop loop;
    private final LinkedHashMap<String, CacheEntry> cache = new LinkedHashMap<>();

    private record CacheEntry(long sentNanos, CompletableFuture<Optional<Table>> table) {}

    /** A description before and after a change. */
    public record TableChange(Table before, Table after) {}

    Catalog(Loop loop) {
        this.loop = loop;
    }

    private static Key keyOf(String name) {
        return Key.of(BUCKET, name.getBytes(US_ASCII));
    }

    private static Content encode(Table table) {
        return new Content("", table.encode());
    }

    private Table asSeen(Table stored) {
        return stored.asSeenAfterLoss(loop.node.lossEpoch());
    }

    private static Table decode(Found found) {
        return Table.decode(found.content().bytes());
    }

    /**
     * Returns the table for an item operation. The description is reloaded unless the cache has a
     * usable table, and the index if one is named.
     *
     * <p>Its items expire by the time of this call, because the time to live may be disabled while
     * a request runs.
     */
    public CompletableFuture<Table> get(Scope scope, String name, @Nullable String indexName) {
        long nowMillis = loop.node.expiryMillis();
        return getCached(scope, name, indexName)
                .thenCompose(table ->
                        nowMillis == Value.NO_TIME && table.timeToLiveAttribute() != null
                                ? scope.awaitExpiryTime()
                                        .thenCompose(_ -> get(scope, name, indexName))
                                : completedFuture(table.asOf(nowMillis)));
    }

    private CompletableFuture<Table> getCached(
            Scope scope, String name, @Nullable String indexName) {
        CacheEntry cached = cache.get(name);
        if (cached == null
                || loop.nanos() - cached.sentNanos() >= CACHE_NANOS
                || cached.table().isCompletedExceptionally()) {
            return reload(scope, name);
        }
        return cached.table()
                .thenCompose(found ->
                        found.isPresent() && isUsable(found.get(), indexName)
                                ? completedFuture(found.get())
                                : reload(scope, name));
    }

    private static boolean isUsable(Table table, @Nullable String indexName) {
        Index index = indexName == null ? null : table.index(indexName);
        return !table.isDeleting() && (indexName == null || (index != null && index.isActive()));
    }

    private CompletableFuture<Table> reload(Scope scope, String name) {
        return read(scope, name)
                .thenApply(found ->
                        found.filter(table -> !table.isDeleting())
                                .orElseThrow(() ->
                                        new DynamoException(
                                                ErrorType.RESOURCE_NOT_FOUND,
                                                "Requested resource not found")));
    }

    /** Reads the current description from the replicas, and caches it. */
    public CompletableFuture<Optional<Table>> read(Scope scope, String name) {
        CacheEntry cacheEntry =
                new CacheEntry(
                        loop.nanos(),
                        scope.read(keyOf(name))
                                .thenApply(found -> found.map(Catalog::decode).map(this::asSeen)));
        cache.putLast(name, cacheEntry);
        if (cache.size() > MAX_CACHED) {
            cache.pollFirstEntry();
        }
        return cacheEntry.table();
    }

    /** Completes when all nodes use the changes made so far for their new requests. */
    public CompletableFuture<Void> awaitCacheExpiry() {
        return loop.delay(CACHE_EXPIRY_NANOS);
    }

    /**
     * Whether a backfill has yet to remove the expiry of a disabled time to live from the items.
     */
    public CompletableFuture<Boolean> isDisablingTimeToLive(Scope scope, Table table) {
        // A node of release 0.10 leaves the ended periods in the description after a backfill.
        return table.hasEndedPeriods()
                ? scope.read(Job.keyOf(table.id())).thenApply(Optional::isPresent)
                : completedFuture(false);
    }

    public static DynamoException notFound(String name) {
        return new DynamoException(
                ErrorType.RESOURCE_NOT_FOUND,
                "Requested resource not found: Table: " + name + " not found");
    }

    /** Lists up to {@code limit} table names that are visible to the caller, in order. */
    public CompletableFuture<List<String>> list(
            Scope scope, @Nullable String after, int limit, Predicate<String> isVisible) {
        return scope.list(
                        BUCKET, after == null ? null : after.getBytes(US_ASCII), LISTING_PAGE_SIZE)
                .thenCompose(page -> {
                    List<String> names =
                            page.keys().stream()
                                    .map(key -> new String(key, US_ASCII))
                                    .filter(isVisible)
                                    .limit(limit)
                                    .toList();
                    if (page.next() == null || names.size() == limit) {
                        return completedFuture(names);
                    }
                    return list(
                                    scope,
                                    new String(page.next(), US_ASCII),
                                    limit - names.size(),
                                    isVisible)
                            .thenApply(
                                    more -> Stream.concat(names.stream(), more.stream()).toList());
                });
    }

    public CompletableFuture<Void> create(Scope scope, Table table) {
        return scope.write(
                        keyOf(table.name()),
                        Condition.Absent.ABSENT,
                        encode(table.withLossEpoch(loop.node.lossEpoch())))
                .thenAccept(isCreated -> {
                    if (!isCreated) {
                        throw new DynamoException(
                                ErrorType.RESOURCE_IN_USE, "Table already exists: " + table.name());
                    }
                });
    }

    /**
     * Replaces a description, in one transaction with the jobs that the change needs. A table that
     * is being deleted stays as it is.
     */
    public CompletableFuture<TableChange> change(
            Scope scope, String name, UnaryOperator<Table> edit) {
        return change(scope, name, edit, List.of(), 0);
    }

    /**
     * Edits statistics without a transaction, whose lock could delay requests for items. Returns
     * false if the table is gone or does not meet the condition.
     */
    CompletableFuture<Boolean> updateStatistics(
            Scope scope, Table table, Predicate<Table> condition, UnaryOperator<Table> edit) {
        Key key = keyOf(table.name());
        return scope.read(key)
                .thenCompose(read -> {
                    Table old = read.map(Catalog::decode).orElse(null);
                    if (old == null
                            || old.id() != table.id()
                            || old.isDeleting()
                            || !condition.test(old)) {
                        return completedFuture(false);
                    }
                    return scope.write(
                                    key,
                                    new Condition.Unchanged(read.orElseThrow().version()),
                                    encode(edit.apply(old)))
                            .thenCompose(isWritten ->
                                    isWritten
                                            ? completedFuture(true)
                                            : updateStatistics(scope, table, condition, edit));
                });
    }

    /** Starts a table's jobs again, unless that has been done since the last accepted loss. */
    CompletableFuture<?> recoverFromLoss(Scope scope, String name) {
        long epoch = loop.node.lossEpoch();
        return read(scope, name)
                .thenCompose(found -> {
                    Table table = found.orElse(null);
                    if (table == null || table.lossEpoch() >= epoch) {
                        return Futures.done();
                    }
                    if (table.isDeleting()) {
                        return Futures.forEach(
                                Job.requiredByChange(table, table),
                                job ->
                                        scope.write(
                                                job.key(), Condition.Always.ALWAYS, job.encode()));
                    }
                    return change(
                                    scope,
                                    name,
                                    old -> TableChanges.rebuildIndexes(old, epoch, loop.random()))
                            .thenRun(() -> {});
                });
    }

    /** Activates the indexes that a job has filled, unless the job has been replaced meanwhile. */
    CompletableFuture<TableChange> finishBackfill(Scope scope, Job job, Condition jobUnchanged) {
        return change(
                scope,
                job.table(),
                TableChanges::finishBackfill,
                List.of(new Part(job.key(), jobUnchanged, Tombstone.TOMBSTONE)),
                0);
    }

    private CompletableFuture<TableChange> change(
            Scope scope,
            String name,
            UnaryOperator<Table> edit,
            List<Part> extraParts,
            int failures) {
        return scope.read(keyOf(name))
                .thenCompose(read -> {
                    Found found = read.orElseThrow(() -> notFound(name));
                    Table old = decode(found);
                    if (old.isDeleting()) {
                        return completedFuture(new TableChange(old, old));
                    }
                    Table next = edit.apply(old);
                    List<Part> parts = new ArrayList<>(extraParts);
                    parts.add(
                            new Part(
                                    keyOf(name),
                                    new Condition.Unchanged(found.version()),
                                    encode(next)));
                    Job.requiredByChange(old, next)
                            .forEach(job ->
                                    parts.add(
                                            new Part(
                                                    job.key(),
                                                    Condition.Always.ALWAYS,
                                                    job.encode())));
                    return scope.transact(parts)
                            .thenCompose(conflict -> {
                                cache.remove(name);
                                if (conflict.isEmpty()) {
                                    return completedFuture(new TableChange(old, asSeen(next)));
                                }
                                if (scope.isPastHalfTimeout() || !extraParts.isEmpty()) {
                                    throw Scope.contentionError();
                                }
                                return scope.backOff(failures)
                                        .thenCompose(_ ->
                                                change(
                                                        scope,
                                                        name,
                                                        edit,
                                                        extraParts,
                                                        failures + 1));
                            });
                });
    }

    /**
     * Deletes a table, and completes when its name can be reused: no node acknowledges writes to
     * the deleted table by then. If freeing the name fails, the deletion still succeeds, and the
     * job that drops the items frees it later.
     */
    public CompletableFuture<Table> delete(Scope scope, String name) {
        return change(scope, name, TableChanges::delete)
                .thenApply(TableChange::after)
                .thenCompose(table ->
                        awaitCacheExpiry()
                                .thenCompose(_ -> releaseTableName(scope, name, table.id()))
                                .handle((_, _) -> table));
    }

    /** Removes the description, unless the name now belongs to a table with a different id. */
    CompletableFuture<Boolean> releaseTableName(Scope scope, String name, long id) {
        return scope.read(keyOf(name))
                .thenCompose(read ->
                        read.filter(found -> decode(found).id() == id)
                                .map(found ->
                                        scope.write(
                                                keyOf(name),
                                                new Condition.Unchanged(found.version()),
                                                Tombstone.TOMBSTONE))
                                .orElse(completedFuture(false)));
    }
}

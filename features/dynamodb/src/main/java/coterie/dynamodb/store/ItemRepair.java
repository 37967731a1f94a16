package coterie.dynamodb.store;

import coterie.dynamodb.table.Table;
import coterie.ring.Key;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/**
 * Rewrites items that a request has read, if they lack an index entry or have the wrong expiry.
 *
 * <p>A write that failed just before its table was changed can take effect at any later time, even
 * after the backfill. A request therefore repairs such an item before it responds. Until then, no
 * client has seen the write, so an index without the item is still correct.
 *
 * <p>During a backfill's first pass, many items are outdated, and requests leave them as they are.
 * The second pass begins after those requests have read them, so it finds all that they have seen.
 */
record ItemRepair(Store store, Scope scope) {

    CompletableFuture<StoredItem> read(Table table, Key key) {
        return scope.readItem(key)
                .thenCompose(stored -> repair(table, Map.of(key, stored)).thenApply(_ -> stored));
    }

    CompletableFuture<Void> repair(Table table, Map<Key, StoredItem> items) {
        List<Key> outdated =
                items.entrySet().stream()
                        .filter(item ->
                                WritePlan.isOutdated(scope.loop.node, table, item.getValue()))
                        .map(Map.Entry::getKey)
                        .toList();
        if (outdated.isEmpty()) {
            return Futures.done();
        }
        return scope.read(Job.keyOf(table.id()))
                .thenCompose(job ->
                        job.isPresent() && !Job.decode(job.get().content()).isSecondPass()
                                ? Futures.done()
                                : Futures.forEach(outdated, key -> rewrite(table, key)));
    }

    /** Like {@link #repair(Table, Map)}, for items of several tables. */
    CompletableFuture<Void> repair(List<Table> tables, List<Key> keys, List<StoredItem> items) {
        return Futures.forEach(
                IntStream.range(0, keys.size()).boxed().toList(),
                i -> repair(tables.get(i), Map.of(keys.get(i), items.get(i))));
    }

    /** Writes the item's current attributes again, with the entries and expiry that they need. */
    CompletableFuture<?> rewrite(Table table, Key key) {
        return store.write(
                scope,
                new Mutation(table, key, Mutation.Kind.READ_AND_WRITE, UnaryOperator.identity()));
    }
}

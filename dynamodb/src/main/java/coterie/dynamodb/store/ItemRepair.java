package coterie.dynamodb.store;

import static java.util.Objects.requireNonNull;

import coterie.dynamodb.table.Table;
import coterie.ring.Key;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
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
 *
 * <p>An item that has just expired could reappear on a node with a slower clock. A request
 * therefore deletes it, and reads again.
 */
record ItemRepair(Store store, Scope scope) {

    CompletableFuture<StoredItem> read(Table table, Key key) {
        return scope.readItem(table, key)
                .thenCompose(stored ->
                        stored.expiry().hasJustPassed(table)
                                ? readAfterDeleting(table, key)
                                : repair(table, Map.of(key, stored)).thenApply(_ -> stored));
    }

    private CompletableFuture<StoredItem> readAfterDeleting(Table table, Key key) {
        return rewrite(table, key).thenCompose(_ -> read(table, key));
    }

    /** Repairs a page of items, and replaces those that it reads again. */
    CompletableFuture<Void> repairPage(Table table, Map<Key, StoredItem> items) {
        List<Key> justExpired =
                items.keySet().stream()
                        .filter(key -> requireNonNull(items.get(key)).expiry().hasJustPassed(table))
                        .toList();
        return repair(table, items)
                .thenCompose(_ ->
                        Futures.forEach(
                                justExpired,
                                key ->
                                        readAfterDeleting(table, key)
                                                .thenAccept(stored -> items.put(key, stored))));
    }

    private CompletableFuture<Void> repair(Table table, Map<Key, StoredItem> items) {
        List<Key> outdated =
                items.entrySet().stream()
                        .filter(item -> !item.getValue().item().isEmpty())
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

    /** Repairs items of several tables, and returns whether they must be read again. */
    CompletableFuture<Boolean> repair(List<Table> tables, List<Key> keys, List<StoredItem> items) {
        List<Integer> positions = IntStream.range(0, keys.size()).boxed().toList();
        IntPredicate hasJustExpired = i -> items.get(i).expiry().hasJustPassed(tables.get(i));
        return Futures.forEach(
                        positions,
                        i ->
                                hasJustExpired.test(i)
                                        ? rewrite(tables.get(i), keys.get(i))
                                        : repair(tables.get(i), Map.of(keys.get(i), items.get(i))))
                .thenApply(_ -> positions.stream().anyMatch(hasJustExpired::test));
    }

    /**
     * Writes the item's current attributes again, with the entries and expiry that they need, or
     * deletes it if it has expired.
     */
    CompletableFuture<?> rewrite(Table table, Key key) {
        return store.write(
                scope,
                new Mutation(table, key, Mutation.Kind.READ_AND_WRITE, UnaryOperator.identity()));
    }
}

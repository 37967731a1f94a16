package coterie.dynamodb.store;

import coterie.cluster.api.TransactionRequest.Part;
import coterie.cluster.register.Condition;
import coterie.dynamodb.table.Index;
import coterie.dynamodb.table.StorageKeys;
import coterie.dynamodb.table.Table;
import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.Item;
import coterie.ring.Key;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * The writes that replace one stored item and keep its indexes complete.
 *
 * <p>An index entry points to its item. New entries are written before the item, and old ones are
 * removed after it, so a crash can leave a superfluous entry but never a missing one. Each entry
 * has a new nonce, because otherwise one writer could remove the entry that another has just
 * written.
 */
final class WritePlan {
    private final Key key;
    private final StoredItem old;
    private final Item item;
    private final ItemExpiry expiry;
    private final SortedMap<Long, Long> nonces = new TreeMap<>();
    private final List<Key> added = new ArrayList<>();
    private final List<Key> removed = new ArrayList<>();

    /**
     * Old entries at the same position as their replacements, which differ only in their expiry.
     */
    private final List<Key> entriesWithOldExpiry = new ArrayList<>();

    /** A new item that is already due is deleted instead. */
    WritePlan(Loop loop, Table table, Key key, StoredItem old, Item newItem) {
        this.key = key;
        this.old = old;
        this.expiry = ItemExpiry.of(loop.node, table, newItem);
        this.item = expiry.dueMillis() <= table.asOfMillis() ? Item.EMPTY : newItem;
        for (Index index : table.indexes()) {
            Long oldNonce = old.indexEntryNonces().get(index.id());
            byte[] position =
                    index.includesItem(item)
                            ? StorageKeys.position(
                                    index.keyAttributes(), table.keyAttributes(), item)
                            : null;
            if (oldNonce != null) {
                byte[] oldPosition =
                        StorageKeys.position(
                                index.keyAttributes(), table.keyAttributes(), old.item());
                boolean stays = Arrays.equals(position, oldPosition);
                if (stays && expiry.equals(old.expiry())) {
                    nonces.put(index.id(), oldNonce);
                    continue;
                }
                (stays ? entriesWithOldExpiry : removed)
                        .add(entryKey(index, oldPosition, oldNonce));
            }
            if (position != null) {
                long nonce = loop.random().nextLong();
                nonces.put(index.id(), nonce);
                added.add(entryKey(index, position, nonce));
            }
        }
    }

    private static Key entryKey(Index index, byte[] position, long nonce) {
        return Key.of(
                StorageKeys.bucket(index.id()),
                ByteBuffer.allocate(position.length + Long.BYTES)
                        .put(position)
                        .putLong(nonce)
                        .array());
    }

    /**
     * Whether the item has expired, or was written with an earlier description, and so lacks an
     * index entry or has the wrong expiry.
     */
    static boolean isOutdated(NodeServices node, Table table, StoredItem stored) {
        for (Index index : table.indexes()) {
            if (!stored.indexEntryNonces().containsKey(index.id())
                    && index.includesItem(stored.item())) {
                return true;
            }
        }
        return !stored.expiry().isEquivalentTo(ItemExpiry.of(node, table, stored.item()), table);
    }

    private Value value() {
        return item.isEmpty() ? Tombstone.TOMBSTONE : StoredItem.encode(item, nonces, expiry);
    }

    Part toTransactionPart() {
        return new Part(key, old.unchanged(), value());
    }

    /**
     * Executes this plan outside a transaction, and returns false if the item has changed since it
     * was read.
     */
    CompletableFuture<Boolean> execute(Scope scope, EntryCollector collector) {
        return execute(
                List.of(this), scope, collector, () -> scope.write(key, old.unchanged(), value()));
    }

    /**
     * Writes the new index entries, then the items, and then removes the obsolete entries.
     *
     * @param writeItems writes the items, and returns whether the write took effect
     */
    static CompletableFuture<Boolean> execute(
            List<WritePlan> plans,
            Scope scope,
            EntryCollector collector,
            Supplier<CompletableFuture<Boolean>> writeItems) {
        Map<Key, Content> entries = new LinkedHashMap<>();
        plans.forEach(plan -> plan.added.forEach(entry -> entries.put(entry, plan.entryContent())));
        CompletableFuture<Void> entriesWritten =
                Futures.forEach(
                        entries.entrySet(),
                        entry ->
                                scope.write(
                                        entry.getKey(), Condition.Always.ALWAYS, entry.getValue()));
        return entriesWritten
                .thenCompose(_ -> writeItems.get())
                .whenComplete((isWritten, failure) -> {
                    // After an unknown outcome all entries stay,
                    // because the write may still take effect.
                    if (failure == null && isWritten) {
                        plans.forEach(plan -> collector.remove(plan.removed));
                        plans.forEach(
                                plan -> collector.removeAfterReads(plan.entriesWithOldExpiry));
                    } else if (failure == null
                            || DynamoException.isThrottling(failure)
                            || entriesWritten.isCompletedExceptionally()) {
                        collector.remove(entries.keySet());
                    }
                });
    }

    private Content entryContent() {
        return expiry.ofIndexEntries().applyTo(key.bytes());
    }
}

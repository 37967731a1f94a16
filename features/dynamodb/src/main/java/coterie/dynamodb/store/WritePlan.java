package coterie.dynamodb.store;

import coterie.cluster.api.TransactionRequest.Part;
import coterie.cluster.register.Condition;
import coterie.dynamodb.table.Index;
import coterie.dynamodb.table.StorageKeys;
import coterie.dynamodb.table.Table;
import coterie.dynamodb.value.AttributeType;
import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.Item;
import coterie.dynamodb.value.Scalar;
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
    /** Entries outlive their item by more than the error of cluster time. */
    private static final long INDEX_ENTRY_EXTRA_TTL_MILLIS = 60_000;

    /** DynamoDB ignores an expiry time that is more than five years in the past. */
    private static final long MAX_EXPIRY_AGE_MILLIS = 1_826L * 24 * 3_600_000;

    private final Key key;
    private final StoredItem old;
    private final Item item;
    private final long expiresAtMillis;
    private final SortedMap<Long, Long> nonces = new TreeMap<>();
    private final List<Key> added = new ArrayList<>();
    private final List<Key> removed = new ArrayList<>();

    /**
     * Old entries at the same position as their replacements, which differ only in their expiry.
     */
    private final List<Key> entriesWithOldExpiry = new ArrayList<>();

    /** If the table has a time to live, the node must have cluster time. */
    WritePlan(Loop loop, Table table, Key key, StoredItem old, Item item) {
        this.key = key;
        this.old = old;
        this.item = item;
        this.expiresAtMillis = expiry(loop.node, table, item);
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
                if (stays && expiresAtMillis == old.expiresAtMillis()) {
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

    private static long expiry(NodeServices node, Table table, Item item) {
        String attribute = table.timeToLiveAttribute();
        if (attribute == null
                || !(item.get(attribute) instanceof Scalar seconds)
                || seconds.type() != AttributeType.N) {
            return Value.NEVER;
        }
        long millis = (long) (seconds.decimal().doubleValue() * 1_000);
        boolean isPlausible =
                millis >= Math.max(0, node.clusterMillis() - MAX_EXPIRY_AGE_MILLIS)
                        && millis <= Value.MAX_EXPIRY_MILLIS - INDEX_ENTRY_EXTRA_TTL_MILLIS;
        return isPlausible ? millis : Value.NEVER;
    }

    /**
     * Whether the item was written with an earlier description, and so lacks an index entry or has
     * the wrong expiry.
     */
    static boolean isOutdated(NodeServices node, Table table, StoredItem stored) {
        for (Index index : table.indexes()) {
            if (!stored.indexEntryNonces().containsKey(index.id())
                    && index.includesItem(stored.item())) {
                return true;
            }
        }
        boolean isExpiryKnown =
                table.timeToLiveAttribute() == null || node.clusterMillis() != Value.NO_TIME;
        return isExpiryKnown && stored.expiresAtMillis() != expiry(node, table, stored.item());
    }

    private Value value() {
        return item.isEmpty()
                ? Tombstone.TOMBSTONE
                : StoredItem.encode(item, nonces, expiresAtMillis);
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
        return new Content(
                "",
                key.bytes(),
                expiresAtMillis == Value.NEVER
                        ? Value.NEVER
                        : expiresAtMillis + INDEX_ENTRY_EXTRA_TTL_MILLIS);
    }
}

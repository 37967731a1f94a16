package coterie.dynamodb.store;

import coterie.dynamodb.table.StorageKeys;
import coterie.dynamodb.value.Item;
import java.util.Arrays;
import java.util.Comparator;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Restores the order of items whose long sort keys were truncated to the same prefix in their
 * storage keys. It receives all items of such a group, but buffers at most one page of them.
 */
final class TruncatedGroup {
    private final PageRequest request;
    private final SortKeyRange range;
    private final Comparator<byte[]> order;
    private final byte @Nullable [] start;
    private final NavigableMap<byte[], Item> items;
    private byte[] lastPosition = {};
    private long bytes;

    TruncatedGroup(PageRequest request, SortKeyRange range, boolean isReverse) {
        Comparator<byte[]> ascending = Arrays::compareUnsigned;
        Item startKey = request.exclusiveStartKey();
        this.request = request;
        this.range = range;
        this.order = isReverse ? ascending.reversed() : ascending;
        this.items = new TreeMap<>(order);
        this.start =
                startKey == null
                        ? null
                        : StorageKeys.untruncatedOrderingKey(
                                StorageKeys.sortKey(request.keyAttributes(), startKey),
                                request.position(startKey));
    }

    /** Accepts the next item in storage order, and emits the items whose final order is known. */
    void offer(byte[] position, Item item, Consumer<Item> page) {
        if (Arrays.mismatch(position, lastPosition) < StorageKeys.TRUNCATED_PREFIX_BYTES) {
            flush(page);
        }
        lastPosition = position;
        if (!StorageKeys.isTruncated(position)) {
            page.accept(item);
            return;
        }
        byte[] sortKey = StorageKeys.sortKey(request.keyAttributes(), item);
        byte[] orderingKey = StorageKeys.untruncatedOrderingKey(sortKey, position);
        if (range.contains(sortKey) && (start == null || order.compare(orderingKey, start) > 0)) {
            items.put(orderingKey, item);
            bytes += item.sizeBytes();
            while (items.size() > request.limit()
                    || bytes - items.lastEntry().getValue().sizeBytes() >= PageReader.MAX_BYTES) {
                bytes -= items.pollLastEntry().getValue().sizeBytes();
            }
        }
    }

    void flush(Consumer<Item> page) {
        items.values().forEach(page);
        items.clear();
        bytes = 0;
    }
}

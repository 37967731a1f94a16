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
 * Sorts the items whose sort keys are too long to differ in their storage keys. It sees the whole
 * group, but keeps only the next page of it.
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

    /** Takes the next item in storage order, and passes on those whose order is settled. */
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

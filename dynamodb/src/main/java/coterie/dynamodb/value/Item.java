package coterie.dynamodb.value;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Collection;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The immutable attributes of an item or of a key, with precomputed size, depth and value count
 * (see {@link AttributeValue}).
 */
public record Item(
        SortedMap<String, AttributeValue> attributes, long sizeBytes, int depth, long valueCount) {
    public static final int MAX_BYTES = 400 << 10;

    /** The approximate heap overhead of one value, in addition to its bytes. */
    public static final int VALUE_HEAP_BYTES = 128;

    public static final Item EMPTY = of(Collections.emptySortedMap());

    /** Takes ownership of the map. */
    public static Item of(SortedMap<String, AttributeValue> attributes) {
        long size = 0;
        int depth = 0;
        long count = 0;
        for (Map.Entry<String, AttributeValue> attribute : attributes.entrySet()) {
            AttributeValue value = attribute.getValue();
            size += attribute.getKey().getBytes(UTF_8).length + value.sizeBytes();
            depth = Math.max(depth, value.depth());
            count += value.valueCount();
        }
        return new Item(attributes, size, depth, count);
    }

    public @Nullable AttributeValue get(String name) {
        return attributes.get(name);
    }

    /**
     * Whether it has no attributes. Every stored item has a key, so this also represents an absent
     * item.
     */
    public boolean isEmpty() {
        return attributes.isEmpty();
    }

    /** The attributes that have these names. */
    public Item select(Collection<String> names) {
        SortedMap<String, AttributeValue> selected = new TreeMap<>();
        names.forEach(name -> selected.computeIfAbsent(name, this::get));
        return of(selected);
    }

    public long heapBytes() {
        return sizeBytes + VALUE_HEAP_BYTES * valueCount;
    }
}

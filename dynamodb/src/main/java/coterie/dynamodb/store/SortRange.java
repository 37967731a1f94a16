package coterie.dynamodb.store;

import coterie.dynamodb.expression.KeyCondition;
import coterie.dynamodb.table.StorageKeys;
import coterie.dynamodb.value.Scalar;
import coterie.storage.KeyRange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The sort keys from an inclusive to an exclusive bound, as bytes. A bound that is null is open.
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record SortRange(byte @Nullable [] from, byte @Nullable [] before) {
    /**
     * The range of indexable conditions on the first attributes of a sort key. All but the last are
     * equalities.
     *
     * @param attributes how many the sort key has
     */
    public static SortRange of(List<KeyCondition> conditions, int attributes) {
        if (conditions.isEmpty()) {
            return new SortRange(null, null);
        }
        List<byte[]> equal =
                conditions.stream()
                        .limit(conditions.size() - 1L)
                        .map(KeyCondition::firstBytes)
                        .toList();
        SortRange last = ofAttribute(conditions.getLast());
        boolean isPartial = conditions.size() < attributes;
        byte[] prefix = bound(equal, new byte[0], false);
        return new SortRange(
                last.from == null ? prefix : bound(equal, last.from, isPartial),
                last.before == null
                        ? StorageKeys.above(prefix)
                        : bound(equal, last.before, isPartial));
    }

    private static byte[] bound(List<byte[]> equal, byte[] value, boolean isPartial) {
        List<byte[]> values = new ArrayList<>(equal);
        values.add(value);
        if (isPartial) {
            values.add(new byte[0]);
        }
        return StorageKeys.join(values);
    }

    private static SortRange ofAttribute(KeyCondition condition) {
        byte[] first = condition.firstBytes();
        byte[] afterLast = KeyRange.successor(((Scalar) condition.values().getLast()).bytes());
        return switch (condition.operator()) {
            case EQ, BETWEEN -> new SortRange(first, afterLast);
            case LT -> new SortRange(null, first);
            case LE -> new SortRange(null, afterLast);
            case GT -> new SortRange(afterLast, null);
            case GE -> new SortRange(first, null);
            case BEGINS_WITH -> new SortRange(first, StorageKeys.above(first));
            default ->
                    throw new IllegalArgumentException(condition.operator() + " is not indexable");
        };
    }

    public boolean contains(byte[] sortKey) {
        return (from == null || Arrays.compareUnsigned(from, sortKey) <= 0)
                && (before == null || Arrays.compareUnsigned(sortKey, before) < 0);
    }
}

package coterie.dynamodb.store;

import coterie.dynamodb.expression.KeyCondition;
import coterie.dynamodb.table.StorageKeys;
import coterie.dynamodb.value.Scalar;
import coterie.storage.scan.KeyRange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The sort keys from an inclusive to an exclusive bound, as bytes. A bound that is null is open.
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record SortKeyRange(byte @Nullable [] from, byte @Nullable [] before) {
    /**
     * Returns the range that conditions on the leading attributes of a sort key select. All
     * conditions but the last must be equalities.
     *
     * @param attributeCount the number of attributes in the sort key
     */
    public static SortKeyRange of(List<KeyCondition> conditions, int attributeCount) {
        if (conditions.isEmpty()) {
            return new SortKeyRange(null, null);
        }
        List<byte[]> leadingValues =
                conditions.stream()
                        .limit(conditions.size() - 1L)
                        .map(KeyCondition::firstValueBytes)
                        .toList();
        SortKeyRange last = ofAttribute(conditions.getLast());
        boolean hasMoreAttributes = conditions.size() < attributeCount;
        byte[] prefix = bound(leadingValues, new byte[0], false);
        return new SortKeyRange(
                last.from == null ? prefix : bound(leadingValues, last.from, hasMoreAttributes),
                last.before == null
                        ? StorageKeys.prefixEnd(prefix)
                        : bound(leadingValues, last.before, hasMoreAttributes));
    }

    private static byte[] bound(
            List<byte[]> leadingValues, byte[] value, boolean hasMoreAttributes) {
        List<byte[]> values = new ArrayList<>(leadingValues);
        values.add(value);
        if (hasMoreAttributes) {
            values.add(new byte[0]);
        }
        return StorageKeys.join(values);
    }

    private static SortKeyRange ofAttribute(KeyCondition condition) {
        byte[] first = condition.firstValueBytes();
        byte[] afterLast = KeyRange.successor(((Scalar) condition.values().getLast()).bytes());
        return switch (condition.operator()) {
            case EQ, BETWEEN -> new SortKeyRange(first, afterLast);
            case LT -> new SortKeyRange(null, first);
            case LE -> new SortKeyRange(null, afterLast);
            case GT -> new SortKeyRange(afterLast, null);
            case GE -> new SortKeyRange(first, null);
            case BEGINS_WITH -> new SortKeyRange(first, StorageKeys.prefixEnd(first));
            default ->
                    throw new IllegalArgumentException(condition.operator() + " is not indexable");
        };
    }

    public boolean contains(byte[] sortKey) {
        return (from == null || Arrays.compareUnsigned(from, sortKey) <= 0)
                && (before == null || Arrays.compareUnsigned(sortKey, before) < 0);
    }
}

package coterie.dynamodb.value;

import java.util.List;

/** A list value, with precomputed size, depth and value count. */
public record ListValue(List<AttributeValue> elements, long sizeBytes, int depth, long valueCount)
        implements AttributeValue {
    public static ListValue of(List<AttributeValue> elements) {
        long size = 3;
        int depth = 0;
        long count = 1;
        for (AttributeValue element : elements) {
            size += 1 + element.sizeBytes();
            depth = Math.max(depth, element.depth());
            count += element.valueCount();
        }
        return new ListValue(elements, size, 1 + depth, count);
    }

    @Override
    public AttributeType type() {
        return AttributeType.L;
    }
}

package coterie.dynamodb.value;

import java.util.SortedSet;

/** A set of strings, numbers or binaries, which is never empty. */
public record SetValue(AttributeType type, SortedSet<Scalar> elements) implements AttributeValue {
    @Override
    public long sizeBytes() {
        return elements.stream().mapToLong(Scalar::sizeBytes).sum();
    }

    @Override
    public long valueCount() {
        return 1L + elements.size();
    }
}

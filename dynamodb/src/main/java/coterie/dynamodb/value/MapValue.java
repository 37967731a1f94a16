package coterie.dynamodb.value;

/** A map value, whose entries are represented as an {@link Item}. */
public record MapValue(Item item) implements AttributeValue {
    @Override
    public AttributeType type() {
        return AttributeType.M;
    }

    @Override
    public long sizeBytes() {
        return item.sizeBytes() + 3 + item.attributes().size();
    }

    @Override
    public int depth() {
        return 1 + item.depth();
    }

    @Override
    public long valueCount() {
        return 1 + item.valueCount();
    }
}

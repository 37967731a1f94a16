package coterie.dynamodb.value;

/** An immutable value of an attribute. */
public sealed interface AttributeValue permits Scalar, SetValue, ListValue, MapValue {
    int MAX_DEPTH = 32;

    AttributeType type();

    /** The size by DynamoDB's formula, on which limits and consumed capacity are based. */
    long sizeBytes();

    /** The levels of nesting, which is 1 for a value without nested values. */
    default int depth() {
        return 1;
    }

    /** The number of values that this consists of, including itself. */
    default long valueCount() {
        return 1;
    }
}

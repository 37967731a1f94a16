package coterie.dynamodb.table;

import static coterie.dynamodb.value.DynamoException.invalidParameter;
import static coterie.dynamodb.value.DynamoException.validation;
import static java.util.Objects.requireNonNull;

import coterie.dynamodb.value.AttributeType;
import coterie.dynamodb.value.AttributeValue;
import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.Item;
import coterie.dynamodb.value.Scalar;
import org.jspecify.annotations.Nullable;

/** An attribute of the partition key or the sort key of a table or index. */
public record KeyAttribute(String name, AttributeType type, boolean isPartitionKey) {
    private int maxBytes() {
        return isPartitionKey ? 2_048 : 1_024;
    }

    /** Whether the value is valid for this key. */
    public boolean accepts(@Nullable AttributeValue value) {
        return value != null
                && value.type() == type
                && value.sizeBytes() > 0
                && value.sizeBytes() <= maxBytes();
    }

    /** The bytes of this attribute in an item that has a valid value for it. */
    public byte[] bytesIn(Item item) {
        return ((Scalar) requireNonNull(item.get(name))).bytes();
    }

    /** Rejects a value that is not valid in a request's key. */
    public void check(@Nullable AttributeValue value) {
        if (value == null || value.type() != type) {
            throw schemaMismatch();
        }
        if (value.sizeBytes() == 0) {
            throw validation(
                    "One or more parameter values are not valid. {} Key: {}",
                    emptyValueMessage(),
                    name);
        }
        if (value.sizeBytes() > maxBytes()) {
            throw invalidParameter(
                    isPartitionKey
                            ? "Size of hashkey has exceeded the maximum size limit of2048 bytes"
                            : "Aggregated size of all range keys has exceeded the size limit of 1024 bytes");
        }
    }

    static DynamoException schemaMismatch() {
        return validation("The provided key element does not match the schema");
    }

    void checkIndexType(@Nullable AttributeType actual, String index) {
        if (actual != null && actual != type) {
            throw invalidParameter(
                    "Type mismatch for Index Key {} Expected: {} Actual: {} IndexName: {}",
                    name,
                    type,
                    actual,
                    index);
        }
    }

    /** Validates the value of an index key in a put. */
    void checkIndexKeyValue(@Nullable AttributeValue value, String index) {
        if (value == null || accepts(value)) {
            return;
        }
        checkIndexType(value.type(), index);
        throw value.sizeBytes() == 0
                ? validation(
                        "One or more parameter values are not valid. A value specified for a"
                                + " secondary index key is not supported. {} IndexName: {}, IndexKey: {}",
                        emptyValueMessage(),
                        index,
                        name)
                : invalidParameter(
                        "Size limit exceeded for Index Key {} Actual Size: {} bytes Max Size: {}"
                                + " bytes IndexName: {}",
                        name,
                        value.sizeBytes(),
                        maxBytes(),
                        index);
    }

    /**
     * Validates the value of an index key after an update. An unchanged invalid value is allowed,
     * because it may predate the index.
     */
    void checkUpdatedIndexKey(@Nullable AttributeValue old, @Nullable AttributeValue value) {
        if (value == null || accepts(value) || value.equals(old)) {
            return;
        }
        throw value.type() == type && value.sizeBytes() == 0
                ? validation(
                        "One or more parameter values are not valid. The update expression"
                                + " attempted to update a secondary index key to a value that is not"
                                + " supported. {}",
                        emptyValueMessage())
                : validation(
                        "The update expression attempted to update the secondary index key {}",
                        value.type() == type
                                ? "beyond allowed size limits"
                                : "to unsupported type");
    }

    private String emptyValueMessage() {
        return "The AttributeValue for a key attribute cannot contain an empty "
                + (type == AttributeType.S ? "string" : "binary")
                + " value.";
    }
}

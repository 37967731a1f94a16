package coterie.dynamodb.table;

import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.ErrorType;
import coterie.dynamodb.value.Item;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A local or global secondary index.
 *
 * @param keyAttributes the attributes of the partition key, then those of the sort key
 * @param projectedAttributes the projected attributes, or null for all
 * @param isActive false until the backfill has ended
 */
public record Index(
        String name,
        long id,
        List<KeyAttribute> keyAttributes,
        @Nullable Set<String> projectedAttributes,
        boolean isGlobal,
        boolean isActive) {
    /** Whether the item belongs in this index, because it has valid values for all index keys. */
    public boolean includesItem(Item item) {
        return keyAttributes.stream().allMatch(key -> key.accepts(item.get(key.name())));
    }

    /** The response to a read during a rebuild. SDKs retry it. */
    public DynamoException rebuildingError() {
        return new DynamoException(
                ErrorType.INTERNAL_SERVER_ERROR,
                "The index "
                        + name
                        + " is being rebuilt after a loss of data; it can be read when its table is ACTIVE");
    }

    public boolean projects(String attribute) {
        return projectedAttributes == null || projectedAttributes.contains(attribute);
    }

    public Item project(Item item) {
        return projectedAttributes == null ? item : item.select(projectedAttributes);
    }

    /** The JSON field that lists this kind of index in table descriptions and consumed capacity. */
    public String jsonFieldName() {
        return isGlobal ? Table.GLOBAL_INDEXES : Table.LOCAL_INDEXES;
    }
}

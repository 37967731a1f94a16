package coterie.dynamodb.table;

import coterie.dynamodb.value.Item;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A local or global secondary index.
 *
 * @param keys the attributes of the partition key, then those of the sort key
 * @param projected the attributes that it shows, or null for all
 * @param isActive false until the backfill has ended
 */
public record Index(
        String name,
        long id,
        List<KeyAttribute> keys,
        @Nullable Set<String> projected,
        boolean isGlobal,
        boolean isActive) {
    /** Whether the item has valid values for the keys. */
    public boolean covers(Item item) {
        return keys.stream().allMatch(key -> key.accepts(item.get(key.name())));
    }

    /** Whether its partition key or its sort key has several attributes. */
    public boolean isMultiAttribute() {
        return keys.size() > (keys.getLast().isPartitionKey() ? 1 : 2);
    }

    public boolean projects(String attribute) {
        return projected == null || projected.contains(attribute);
    }

    public Item project(Item item) {
        return projected == null ? item : item.only(projected);
    }

    /** The field under which descriptions and consumed capacity list it. */
    public String listName() {
        return isGlobal ? Table.GLOBAL_INDEXES : Table.LOCAL_INDEXES;
    }
}

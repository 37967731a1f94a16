package coterie.dynamodb.store;

import coterie.dynamodb.table.Index;
import coterie.dynamodb.table.KeyAttribute;
import coterie.dynamodb.table.StorageKeys;
import coterie.dynamodb.table.Table;
import coterie.dynamodb.value.Item;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The parameters that queries and scans share.
 *
 * @param exclusiveStartKey the key after which the page starts; no node keeps a cursor
 * @param needsFullItems whether complete items are needed, instead of the index's projection
 */
public record PageRequest(
        Table table,
        @Nullable Index index,
        @Nullable Item exclusiveStartKey,
        int limit,
        boolean needsFullItems) {
    public List<KeyAttribute> keyAttributes() {
        return index == null ? table.keyAttributes() : index.keyAttributes();
    }

    public String bucket() {
        return StorageKeys.bucket(index == null ? table.id() : index.id());
    }

    byte[] position(Item item) {
        return StorageKeys.position(keyAttributes(), table.keyAttributes(), item);
    }
}

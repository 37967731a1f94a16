package coterie.storage.core;

import coterie.storage.scan.ShardTable;
import java.util.function.BiConsumer;

/**
 * The rows that can still be read from a corrupt shard's tables. Any row may be wrong, stale or
 * missing.
 */
public interface DamagedTables {

    /** Visits a table's rows, and returns whether its structure is intact. */
    boolean forEachRow(ShardTable table, BiConsumer<byte[], byte[]> visitor);

    /**
     * Whether the corruption may have destroyed the last transaction, so that the rows are those of
     * the transaction before it.
     */
    default boolean mayLackLastTransaction() {
        return false;
    }

    /** Visits everything that looks like a row, of any table and age, in any order. */
    default void forEachStrayRow(BiConsumer<byte[], byte[]> visitor) {}
}

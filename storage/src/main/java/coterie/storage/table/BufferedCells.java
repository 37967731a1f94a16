package coterie.storage.table;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.Cell;
import coterie.storage.Cells;
import coterie.storage.Stamp;
import coterie.storage.codec.CellCodec;
import coterie.storage.codec.KeyCodec;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The implementation of {@link Cells} that buffers an update's changes to one partition. Only the
 * shard's writer uses it.
 */
public final class BufferedCells implements Cells {

    private final Partitioner partitioner;
    private final PartitionId partition;
    private final Rows rows;
    private final Supplier<RowChanges> changes;
    private final Function<Key, @Nullable ChangeIndex> indexes;

    /**
     * @param rows as they are with all changes that were made before
     * @param changes where changes go, and at once show in the rows; not asked for without need,
     *     since what is not changed needs no sync
     * @param indexes the change index, or null if the key's bucket has none
     */
    public BufferedCells(
            Partitioner partitioner,
            PartitionId partition,
            Rows rows,
            Supplier<RowChanges> changes,
            Function<Key, @Nullable ChangeIndex> indexes) {
        this.indexes = indexes;
        this.partitioner = partitioner;
        this.partition = partition;
        this.rows = rows;
        this.changes = changes;
    }

    @Override
    public Cell own() {
        return CellRows.own(rows, partition);
    }

    @Override
    public void putOwn(byte[] content) {
        changes.get()
                .put(ShardTable.CELLS, RowKeys.partition(partition), CellCodec.encode(content));
    }

    @Override
    public Cell get(Key key) {
        check(key);
        return CellRows.get(rows, partition, key);
    }

    @Override
    public void put(Key key, byte[] content, boolean listed) {
        replace(key, content);
        list(key, listed);
    }

    @Override
    public void replace(Key key, byte[] content) {
        check(key);
        changes.get()
                .put(
                        ShardTable.CELLS,
                        KeyCodec.recordKey(partition, key),
                        CellCodec.encode(content));
    }

    @Override
    public void remove(Key key) {
        check(key);
        byte[] rowKey = KeyCodec.recordKey(partition, key);
        if (rows.get(ShardTable.CELLS, rowKey) != null) {
            changes.get().remove(ShardTable.CELLS, rowKey);
            list(key, false);
            ChangeIndex index = indexes.apply(key);
            if (index != null) {
                index.remove(key, true);
            }
        }
    }

    @Override
    public void changed(Key key, Supplier<Stamp> stamp) {
        ChangeIndex index = indexes.apply(key);
        if (index != null) {
            index.move(key, true, stamp.get());
        }
    }

    @Override
    public void moveExpiry(Key key, long fromMillis, long toMillis) {
        if (fromMillis != toMillis) {
            check(key);
            ExpiryRows.move(
                    changes.get(), true, KeyCodec.recordKey(partition, key), fromMillis, toMillis);
        }
    }

    private void list(Key key, boolean listed) {
        byte[] rowKey = RowKeys.listing(partition, key.bucket(), key.bytes());
        boolean isListed = rows.get(ShardTable.CELL_LISTING, rowKey) != null;
        if (listed && !isListed) {
            changes.get().put(ShardTable.CELL_LISTING, rowKey, new byte[0]);
        } else if (isListed && !listed) {
            changes.get().remove(ShardTable.CELL_LISTING, rowKey);
        }
    }

    private void check(Key key) {
        if (!partitioner.of(key).equals(partition)) {
            throw new IllegalArgumentException(key + " is not of " + partition);
        }
    }
}

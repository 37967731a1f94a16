package coterie.storage.table;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.Cell;
import coterie.storage.binary.MalformedException;
import coterie.storage.codec.CellCodec;
import coterie.storage.codec.KeyCodec;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Reads and decodes cells from table rows. */
public final class CellRows {

    private CellRows() {}

    /** Where a partition's own cell stands. */
    public static byte[] ownKey(PartitionId partition) {
        return RowKeys.partition(partition);
    }

    /** A partition's own cell. */
    public static Cell own(Rows rows, PartitionId partition) {
        return decode(rows, rows.get(ShardTable.CELLS, RowKeys.partition(partition)));
    }

    /** The cell under a key. */
    public static Cell get(Rows rows, PartitionId partition, Key key) {
        return decode(rows, rows.get(ShardTable.CELLS, KeyCodec.recordKey(partition, key)));
    }

    /** The cell in a row, or in none. */
    public static Cell decode(Rows rows, @Nullable ByteBuffer row) {
        if (row == null) {
            return Cell.Missing.MISSING;
        }
        try {
            return new Cell.Holds(CellCodec.decode(row));
        } catch (MalformedException e) {
            rows.damaged(ShardTable.CELLS, e);
            return Cell.Damaged.DAMAGED;
        }
    }
}

package coterie.storage.table;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.RegisterRow;
import coterie.storage.binary.MalformedException;
import coterie.storage.codec.KeyCodec;
import coterie.storage.codec.RegisterRowCodec;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Reads and decodes cells from table rows. */
public final class RegisterRowReader {

    private RegisterRowReader() {}

    /** Where a partition's own cell stands. */
    public static byte[] partitionRowKey(PartitionId partition) {
        return RowKeys.partition(partition);
    }

    /** A partition's own cell. */
    public static RegisterRow partitionRow(Rows rows, PartitionId partition) {
        return decode(rows, rows.get(ShardTable.REGISTERS, RowKeys.partition(partition)));
    }

    /** The cell under a key. */
    public static RegisterRow get(Rows rows, PartitionId partition, Key key) {
        return decode(rows, rows.get(ShardTable.REGISTERS, KeyCodec.recordKey(partition, key)));
    }

    /** The cell in a row, or in none. */
    public static RegisterRow decode(Rows rows, @Nullable ByteBuffer row) {
        if (row == null) {
            return RegisterRow.Missing.MISSING;
        }
        try {
            return new RegisterRow.Present(RegisterRowCodec.decode(row));
        } catch (MalformedException e) {
            rows.reportCorruption(ShardTable.REGISTERS, e);
            return RegisterRow.Corrupt.CORRUPT;
        }
    }
}

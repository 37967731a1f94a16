package coterie.storage.table;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.binary.MalformedException;
import coterie.storage.codec.KeyCodec;
import coterie.storage.codec.RegisterRowCodec;
import coterie.storage.row.RegisterRow;
import coterie.storage.scan.ShardTable;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Reads and decodes rows of the register table, which stores the state of strong keys. */
public final class RegisterRowReader {

    private RegisterRowReader() {}

    public static byte[] partitionRowKey(PartitionId partition) {
        return RowKeys.partition(partition);
    }

    /** Reads the row that holds state of the partition itself, rather than of one key. */
    public static RegisterRow partitionRow(Rows rows, PartitionId partition) {
        return decode(rows, rows.get(ShardTable.REGISTERS, RowKeys.partition(partition)));
    }

    /** Reads the register row of a key. */
    public static RegisterRow get(Rows rows, PartitionId partition, Key key) {
        return decode(rows, rows.get(ShardTable.REGISTERS, KeyCodec.recordKey(partition, key)));
    }

    /**
     * Decodes a stored row, where null means that it is missing. Corruption is reported to {@code
     * rows}.
     */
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

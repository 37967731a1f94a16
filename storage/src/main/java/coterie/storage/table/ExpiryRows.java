package coterie.storage.table;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.ExpiryScan;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.codec.KeyCodec;
import coterie.storage.version.Value;
import java.nio.ByteBuffer;

/**
 * Encodes and maintains the rows of {@link ShardTable#EXPIRIES}. A row is a key without a value.
 */
public final class ExpiryRows {
    private static final int HEAD_BYTES = 1 + Long.BYTES;

    private ExpiryRows() {}

    /** The prefix of all rows of cells, or of records. */
    public static byte[] prefix(boolean ofCells) {
        return new byte[] {(byte) (ofCells ? 1 : 0)};
    }

    public static byte[] key(boolean ofCells, long millis, byte[] recordKey) {
        return ByteBuffer.allocate(HEAD_BYTES + recordKey.length)
                .put(prefix(ofCells))
                .putLong(millis)
                .put(recordKey)
                .array();
    }

    /** Whether the row is due by this time. A truncated one is, so that decoding reports it. */
    public static boolean isDue(byte[] row, long untilMillis) {
        return row.length < HEAD_BYTES || ByteBuffer.wrap(row).getLong(1) <= untilMillis;
    }

    public static ExpiryScan.Entry decode(byte[] row) throws MalformedException {
        Input in = new Input(row);
        in.skip(1);
        long millis = in.u64();
        ByteBuffer recordKey = ByteBuffer.wrap(in.bytes(in.remaining()));
        Key key = KeyCodec.decodeRecordKey(recordKey);
        try {
            return new ExpiryScan.Entry(
                    millis, new PartitionId(Short.toUnsignedInt(recordKey.getShort(0))), key);
        } catch (IllegalArgumentException impossible) {
            throw new MalformedException(String.valueOf(impossible.getMessage()));
        }
    }

    /** Moves a key's row to another time. {@link Value#NEVER} stands for no row. */
    public static void move(
            RowChanges changes, boolean ofCells, byte[] recordKey, long fromMillis, long toMillis) {
        if (fromMillis != Value.NEVER) {
            changes.remove(ShardTable.EXPIRIES, key(ofCells, fromMillis, recordKey));
        }
        if (toMillis != Value.NEVER) {
            changes.put(ShardTable.EXPIRIES, key(ofCells, toMillis, recordKey), new byte[0]);
        }
    }
}

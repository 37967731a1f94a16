package coterie.storage.table;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.codec.KeyCodec;
import coterie.storage.scan.ExpiryScan;
import coterie.storage.scan.ShardTable;
import coterie.storage.version.Value;
import java.nio.ByteBuffer;

/**
 * Encodes and maintains the rows of {@link ShardTable#EXPIRIES}. A row is a key without a value.
 */
public final class ExpiryRows {
    private static final int HEADER_BYTES = 1 + Long.BYTES;

    private ExpiryRows() {}

    /** The prefix of all rows for strong keys, or for ordinary keys. */
    public static byte[] prefix(boolean isStrong) {
        return new byte[] {(byte) (isStrong ? 1 : 0)};
    }

    public static byte[] key(boolean isStrong, long millis, byte[] recordKey) {
        return ByteBuffer.allocate(HEADER_BYTES + recordKey.length)
                .put(prefix(isStrong))
                .putLong(millis)
                .put(recordKey)
                .array();
    }

    /**
     * Whether the row's expiry time is at or before {@code untilMillis}. A truncated row counts as
     * due, so that decoding reports the corruption.
     */
    public static boolean isDue(byte[] row, long untilMillis) {
        return row.length < HEADER_BYTES || ByteBuffer.wrap(row).getLong(1) <= untilMillis;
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
        } catch (IllegalArgumentException e) {
            throw new MalformedException(String.valueOf(e.getMessage()));
        }
    }

    /** Moves a key's row to another time. {@link Value#NEVER} stands for no row. */
    public static void move(
            RowChanges changes,
            boolean isStrong,
            byte[] recordKey,
            long fromMillis,
            long toMillis) {
        if (fromMillis != Value.NEVER) {
            changes.remove(ShardTable.EXPIRIES, key(isStrong, fromMillis, recordKey));
        }
        if (toMillis != Value.NEVER) {
            changes.put(ShardTable.EXPIRIES, key(isStrong, toMillis, recordKey), new byte[0]);
        }
    }
}

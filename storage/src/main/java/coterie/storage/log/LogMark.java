package coterie.storage.log;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * How far a shard is known to have come, stored apart from its log and its tables. It is written
 * after the events that it records, so a crash may leave it behind them, but never ahead.
 *
 * @param synced the log has held all entries up to this number, so a missing one is lost and not
 *     torn
 * @param released the tables have held all entries up to this number
 * @param hasSingleCopyRecords whether any record has N = 1, which unreadable tables could not tell
 */
public record LogMark(long synced, long released, boolean hasSingleCopyRecords) {

    private static final int FIELD_BYTES = 2 * Long.BYTES + 1;
    private static final int COPY_BYTES = FIELD_BYTES + Integer.BYTES;

    /**
     * There are two copies, because the kernel may write the page to the disk in the middle of an
     * update.
     */
    public static final int BYTES = 2 * COPY_BYTES;

    public byte[] encode() {
        ByteBuffer out =
                ByteBuffer.allocate(BYTES)
                        .putLong(synced)
                        .putLong(released)
                        .put((byte) (hasSingleCopyRecords ? 1 : 0));
        return out.putInt(checksum(out.array(), 0)).put(out.array(), 0, COPY_BYTES).array();
    }

    /** Returns the first intact copy, or null. */
    public static @Nullable LogMark decode(byte[] bytes) {
        for (int offset = 0; offset + COPY_BYTES <= bytes.length; offset += COPY_BYTES) {
            ByteBuffer in = ByteBuffer.wrap(bytes, offset, COPY_BYTES);
            LogMark mark = new LogMark(in.getLong(), in.getLong(), in.get() == 1);
            if (in.getInt() == checksum(bytes, offset)) {
                return mark;
            }
        }
        return null;
    }

    private static int checksum(byte[] bytes, int offset) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, offset, FIELD_BYTES);
        return (int) crc.getValue();
    }
}

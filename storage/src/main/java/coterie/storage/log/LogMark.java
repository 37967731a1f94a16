package coterie.storage.log;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The progress of a shard, stored apart from its log and its tables, so that a start can tell
 * whether either has lost data. The mark is written after the events that it records, so after a
 * crash it may understate the progress, but never overstates it.
 *
 * @param synced all entries up to this number were synced, so a missing one was lost by the disk,
 *     and not torn by a crash
 * @param released the tables have held all entries up to this number, so tables at an earlier
 *     commit are rolled back
 * @param hasSingleCopyRecords whether any record has N = 1. If the tables become unreadable, this
 *     still tells whether the shard may have held the only copy of a key
 */
public record LogMark(long synced, long released, boolean hasSingleCopyRecords) {

    private static final int FIELD_BYTES = 2 * Long.BYTES + 1;
    private static final int COPY_BYTES = FIELD_BYTES + Integer.BYTES;

    /**
     * The mark is stored twice. The kernel may write its page to the disk in the middle of an
     * update, and one copy is then still intact.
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

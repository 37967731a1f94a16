package coterie.storage.log;

import coterie.storage.binary.Output;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The header of a commit log entry.
 *
 * <pre>
 * u32  MAGIC
 * u32  CRC-32C of all that follows, to the end of the entry's bytes
 * u32  how many bytes the entry has
 * u32  attempt
 * u64  run
 * u64  number
 * </pre>
 *
 * @param length the entry's size in bytes, excluding the header
 * @param attempt a counter of the writes in this run. An entry whose sync failed may be rewritten
 *     elsewhere; of two entries with the same number, the later attempt wins
 * @param runId a random number chosen at the start of the writing process, so that an old entry is
 *     never mistaken for a new one, and a client cannot forge an entry inside a value
 * @param number the entry's number
 */
public record EntryHeader(int length, int attempt, long runId, long number) {

    public static final int BYTES = 32;

    private static final int MAGIC = 0x436F4C67;
    private static final int CHECKSUM_OFFSET = Integer.BYTES;
    private static final int CHECKSUMMED_START = 2 * Integer.BYTES;

    /** Writes this header, with the checksum, into the space reserved at the start of the entry. */
    void writeTo(Output entry) {
        ByteBuffer bytes = ByteBuffer.wrap(entry.array(), 0, entry.size());
        bytes.putInt(0, MAGIC)
                .putInt(CHECKSUMMED_START, length)
                .putInt(12, attempt)
                .putLong(16, runId)
                .putLong(24, number)
                .putInt(CHECKSUM_OFFSET, checksum(bytes, 0, length));
    }

    /**
     * Returns the header at the offset, or null if no complete entry with a valid checksum starts
     * there.
     */
    public static @Nullable EntryHeader read(ByteBuffer bytes, int offset) {
        if (bytes.capacity() - offset < BYTES || bytes.getInt(offset) != MAGIC) {
            return null;
        }
        int length = bytes.getInt(offset + CHECKSUMMED_START);
        if (length < 0
                || length > bytes.capacity() - offset - BYTES
                || bytes.getInt(offset + CHECKSUM_OFFSET) != checksum(bytes, offset, length)) {
            return null;
        }
        return new EntryHeader(
                length,
                bytes.getInt(offset + 12),
                bytes.getLong(offset + 16),
                bytes.getLong(offset + 24));
    }

    private static int checksum(ByteBuffer bytes, int offset, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes.slice(offset + CHECKSUMMED_START, BYTES - CHECKSUMMED_START + length));
        return (int) crc.getValue();
    }
}

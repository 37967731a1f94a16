package coterie.storage.testkit;

import coterie.storage.log.EntryHeader;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A commit log entry as it was written to a segment, for use by simulated disks.
 *
 * @param number the entry's number
 * @param bytes its payload
 */
public record WrittenEntry(long number, ByteBuffer bytes) {

    /**
     * Returns the written entry if the stored bytes contain all of it, and otherwise null. Even a
     * torn write can be complete if the old bytes happen to match, because long values are often
     * zeros.
     */
    public static @Nullable WrittenEntry ifComplete(byte[] written, byte[] stored) {
        EntryHeader header = EntryHeader.read(ByteBuffer.wrap(written), 0);
        if (header == null) {
            return null;
        }
        int end = EntryHeader.BYTES + header.length();
        return Arrays.equals(written, 0, end, stored, 0, end)
                ? new WrittenEntry(
                        header.number(),
                        ByteBuffer.wrap(stored).slice(EntryHeader.BYTES, header.length()))
                : null;
    }
}

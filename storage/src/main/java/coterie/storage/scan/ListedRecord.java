package coterie.storage.scan;

import coterie.storage.merkle.VersionDigest;
import coterie.storage.version.Content;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import org.jspecify.annotations.Nullable;

/**
 * A listed key, and what the listing tells of its record.
 *
 * @param digest equal on replicas with equal records; null if the record is large, damaged or not
 *     requested
 * @param siblings null unless there is a digest, and the page has had room for them
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record ListedRecord(
        byte[] key, @Nullable VersionDigest digest, @Nullable Siblings siblings) {

    /** A larger record costs so much by itself that a separate read adds little. */
    public static final int MAX_BYTES = 8 << 10;

    private static final int RECORD_BYTES = 128;
    private static final int CONTEXT_ENTRY_BYTES = 48;
    private static final int FINISHED_WRITES_BYTES = 320;

    /** An upper estimate of a record's size, on the heap and in a message. */
    public static long bytesOf(Siblings siblings) {
        long bytes = RECORD_BYTES + Math.max(siblings.sizeBytes(), siblings.heapBytes());
        if (bytes > MAX_BYTES) {
            return bytes;
        }
        for (Sibling sibling : siblings.values()) {
            bytes += sibling.value() instanceof Content value ? value.contentType().length() : 0;
        }
        return bytes
                + (long) CONTEXT_ENTRY_BYTES * siblings.context().size()
                + (siblings.finished().isEmpty() ? 0 : FINISHED_WRITES_BYTES);
    }
}

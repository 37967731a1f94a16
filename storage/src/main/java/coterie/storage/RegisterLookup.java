package coterie.storage;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request for one page of the synced cells that have certain hashes or certain keys, in {@link
 * Scan#ORDER}.
 *
 * @param hashes in unsigned order
 * @param keys in {@link Scan#ORDER}; empty if there are hashes
 * @param after the key at which the previous page ended, or null for the first page
 * @param maxBytes the size at which the page ends
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record RegisterLookup(
        PartitionId partition, long[] hashes, List<Key> keys, @Nullable Key after, long maxBytes)
        implements TableScan<Page<RegisterRowScan.Entry, Key>> {

    /** The most cells of a page. One hash may stand for a collection of any size. */
    public static final int MAX_ROWS = 256;

    /** A lookup by hash. */
    public RegisterLookup(
            PartitionId partition, long[] hashes, @Nullable Key after, long maxBytes) {
        this(partition, hashes, List.of(), after, maxBytes);
    }

    /** A lookup by key. */
    public RegisterLookup(
            PartitionId partition, List<Key> keys, @Nullable Key after, long maxBytes) {
        this(partition, new long[0], keys, after, maxBytes);
    }
}

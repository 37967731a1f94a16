package coterie.storage;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request for one page of the synced register rows with the given hashes or keys, in {@link
 * Scan#ORDER}.
 *
 * @param hashes the key hashes to find, in unsigned order
 * @param keys the keys to find, in {@link Scan#ORDER}; empty in a lookup by hash
 * @param after the key at which the previous page ended, or null for the first page
 * @param maxBytes the size at which the page ends
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record RegisterLookup(
        PartitionId partition, long[] hashes, List<Key> keys, @Nullable Key after, long maxBytes)
        implements TableScan<Page<RegisterRowScan.Entry, Key>> {

    /**
     * The maximum number of rows in a page. A limit is needed because all keys of a collection
     * share one hash.
     */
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

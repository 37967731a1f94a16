package coterie.storage.scan;

import coterie.ring.HashRange;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request for one page of the synced register rows with the given hashes or keys, or in the given
 * spans, in {@link Scan#ORDER}. Only one of the three may have elements.
 *
 * @param hashes the key hashes to find, in unsigned order
 * @param keys the keys to find, in {@link Scan#ORDER}
 * @param spans the spans to read, in order and without overlap
 * @param after the key at which the previous page ended, or null for the first page
 * @param maxBytes the size at which the page ends
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record RegisterLookup(
        PartitionId partition,
        long[] hashes,
        List<Key> keys,
        List<Span> spans,
        @Nullable Key after,
        long maxBytes)
        implements TableScan<Page<RegisterRowScan.Entry, Key>> {

    /**
     * The maximum number of rows in a page. A limit is needed because all keys of a collection
     * share one hash.
     */
    public static final int MAX_ROWS = 256;

    /** A lookup by hash. */
    public RegisterLookup(
            PartitionId partition, long[] hashes, @Nullable Key after, long maxBytes) {
        this(partition, hashes, List.of(), List.of(), after, maxBytes);
    }

    /** A lookup by key. */
    public RegisterLookup(
            PartitionId partition, List<Key> keys, @Nullable Key after, long maxBytes) {
        this(partition, new long[0], keys, List.of(), after, maxBytes);
    }

    /** A lookup by span. */
    public static RegisterLookup ofSpans(
            PartitionId partition, List<Span> spans, @Nullable Key after, long maxBytes) {
        return new RegisterLookup(partition, new long[0], List.of(), spans, after, maxBytes);
    }

    /**
     * Adjacent keys in storage order.
     *
     * @param after an exclusive bound within the hashes, or null for their start
     * @param upTo an inclusive bound within the hashes, or null for their end
     */
    public record Span(HashRange hashes, @Nullable Key after, @Nullable Key upTo) {}
}

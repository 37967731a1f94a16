package coterie.storage;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import org.jspecify.annotations.Nullable;

/**
 * A request for one page of the synced cells whose keys have certain hashes, in {@link Scan#ORDER}.
 *
 * @param hashes in unsigned order
 * @param after the key at which the previous page ended, or null for the first page
 * @param maxBytes the size at which the page ends
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record CellLookup(PartitionId partition, long[] hashes, @Nullable Key after, long maxBytes)
        implements TableScan<Page<CellScan.Entry, Key>> {}

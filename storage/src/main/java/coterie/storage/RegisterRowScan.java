package coterie.storage;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import org.jspecify.annotations.Nullable;

/**
 * A request for one page of the synced cells of a partition's keys, in {@link Scan#ORDER}.
 *
 * @param partition the partition to scan
 * @param after the key at which the previous page ended, or null for the first page
 * @param maxRows the maximum number of cells, at least 1
 * @param maxBytes the size at which the page ends
 */
public record RegisterRowScan(
        PartitionId partition, @Nullable Key after, int maxRows, long maxBytes)
        implements TableScan<Page<RegisterRowScan.Entry, Key>> {

    /** One cell and its key. */
    public record Entry(Key key, RegisterRow row) {}
}

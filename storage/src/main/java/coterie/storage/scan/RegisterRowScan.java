package coterie.storage.scan;

import coterie.ring.HashRange;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.row.RegisterRow;
import org.jspecify.annotations.Nullable;

/**
 * A request for one page of a partition's register rows (the stored state of strong keys), in
 * {@link Scan#ORDER}. It returns only rows that are synced to disk.
 *
 * @param partition the partition to scan
 * @param range the key hashes to include, or null for the whole partition
 * @param after the key at which the previous page ended, or null for the first page
 * @param maxRows the maximum number of rows, at least 1
 * @param maxBytes the size at which the page ends
 */
public record RegisterRowScan(
        PartitionId partition,
        @Nullable HashRange range,
        @Nullable Key after,
        int maxRows,
        long maxBytes)
        implements TableScan<Page<RegisterRowScan.Entry, Key>> {

    /** Creates a scan over the whole partition. */
    public RegisterRowScan(PartitionId partition, @Nullable Key after, int maxRows, long maxBytes) {
        this(partition, null, after, maxRows, maxBytes);
    }

    /** A key and its register row. */
    public record Entry(Key key, RegisterRow row) {}
}

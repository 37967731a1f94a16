package coterie.storage.scan;

import coterie.ring.HashRange;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.row.RecordLookup;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * A request for one page of a partition's records, in {@link #ORDER}.
 *
 * @param partition the partition to scan
 * @param range the key hashes to include, or null for the whole partition
 * @param after the key at which the previous page ended, or null for the first page
 * @param maxRecords the maximum number of records, at least 1
 * @param maxBytes the size at which the page ends
 */
public record Scan(
        PartitionId partition,
        @Nullable HashRange range,
        @Nullable Key after,
        int maxRecords,
        long maxBytes)
        implements TableScan<Page<Scan.Entry, Key>> {

    /** The storage order of a partition's records: by key hash, then by bucket and key. */
    public static final Comparator<Key> ORDER =
            ((Comparator<Key>) (first, second) -> Long.compareUnsigned(first.hash(), second.hash()))
                    .thenComparing(Comparator.naturalOrder());

    /** Creates a scan over the partition's entire hash range. */
    public Scan(PartitionId partition, @Nullable Key after, int maxRecords, long maxBytes) {
        this(partition, null, after, maxRecords, maxBytes);
    }

    /**
     * One record of the partition.
     *
     * @param key the key
     * @param lookup the record, or {@link RecordLookup.Corrupt} if it failed its checksum
     */
    public record Entry(Key key, RecordLookup lookup) {}
}

package coterie.storage;

import coterie.ring.HashRange;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * One bounded step through a partition's records, in {@link #ORDER}.
 *
 * @param partition whose records
 * @param range only the records whose key hashes lie in it, or null for all of the partition
 * @param after the key at which the last step ended, or null to begin
 * @param maxRecords the most records of one step, at least 1
 * @param maxBytes after which the step ends
 */
public record Scan(
        PartitionId partition,
        @Nullable HashRange range,
        @Nullable Key after,
        int maxRecords,
        long maxBytes)
        implements TableScan<Page<Scan.Entry, Key>> {

    /** The order in which a partition's records stand: by key hash, then by bucket and key. */
    public static final Comparator<Key> ORDER =
            ((Comparator<Key>) (one, other) -> Long.compareUnsigned(one.hash(), other.hash()))
                    .thenComparing(Comparator.naturalOrder());

    /** A step through all of the partition. */
    public Scan(PartitionId partition, @Nullable Key after, int maxRecords, long maxBytes) {
        this(partition, null, after, maxRecords, maxBytes);
    }

    /** Whether a key's record belongs to the range. */
    public boolean takes(Key key) {
        return range == null || range.contains(key.hash());
    }

    /**
     * One record of the partition.
     *
     * @param key the key
     * @param held the record, {@link Held.Damaged} where it failed its checksum
     */
    public record Entry(Key key, Held held) {}
}

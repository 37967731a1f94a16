package coterie.storage.scan;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.version.CausalContext;
import org.jspecify.annotations.Nullable;

/**
 * A request for one page of a partition's durable purge candidates: records that contain only
 * tombstones, and records whose contexts have grown long.
 *
 * @param partition the partition to scan
 * @param after the key at which the previous page ended, or null for the first page
 * @param maxRecords the maximum number of records, at least 1
 */
public record TombstoneScan(PartitionId partition, @Nullable Key after, int maxRecords)
        implements TableScan<Page<TombstoneScan.Entry, Key>> {

    /**
     * One purge candidate.
     *
     * @param key its key
     * @param commit the number of the commit that stored the data to purge
     * @param storedAtMillis this node's wall clock at that time
     * @param prunableEntries the context entries that no sibling needed at that time, or empty if
     *     the whole record is to be purged
     */
    public record Entry(Key key, long commit, long storedAtMillis, CausalContext prunableEntries) {}
}

package coterie.storage;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.version.CausalContext;
import org.jspecify.annotations.Nullable;

/**
 * One bounded step through the records of a partition of which something is to be forgotten one
 * day, as far as they are durable: those of nothing but tombstones, and those whose contexts have
 * grown long.
 *
 * @param partition whose records
 * @param after the key at which the last step ended, or null to begin
 * @param maxRecords the most records of one step, at least 1
 */
public record TombstoneScan(PartitionId partition, @Nullable Key after, int maxRecords)
        implements TableScan<Page<TombstoneScan.Entry, Key>> {

    /**
     * One such record.
     *
     * @param key its key
     * @param commit the number of the shard's commit that stored what is to be forgotten
     * @param storedAtMillis this node's wall clock at that time
     * @param idle what had become idle of the context by then, or nothing where the record is to go
     *     whole
     */
    public record Entry(Key key, long commit, long storedAtMillis, CausalContext idle) {}
}

package coterie.storage.scan;

import coterie.ring.Key;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.RegisterTombstones;

/**
 * A request for one page of a key range, including deleted and corrupt entries. A client waits for
 * it, so it runs ahead of other scans.
 *
 * @param <P> the result type
 */
public sealed interface RangeScan<P> extends TableScan<P> {

    /** A page has at most this many entries, or {@link #maxRows} if that is more. */
    int MAX_ENTRIES_WITH_RUNS = 512;

    KeyRange keys();

    /** The maximum number of keys outside runs. */
    int maxRows();

    /** The uncompressed size of the rows at which the page ends. */
    long maxBytes();

    /** The length at which a run of deleted keys ends, or {@link DeletedRun#DISABLED}. */
    int maxRunKeys();

    default boolean hasRuns() {
        return maxRunKeys() != DeletedRun.DISABLED;
    }

    /** Reads records, as a point read would see them. */
    record OfRecords(KeyRange keys, int maxRows, long maxBytes, int maxRunKeys)
            implements RangeScan<Page<RangeEntry<RecordLookup>, Key>> {}

    /**
     * Reads the synced register rows of the keys in the listing index. The partition-wide row in
     * the result is no newer than any of them.
     */
    record OfRegisters(
            KeyRange keys,
            int maxRows,
            long maxBytes,
            int maxRunKeys,
            RegisterTombstones tombstones)
            implements RangeScan<RegisterListing.Result> {}
}

package coterie.storage;

import coterie.ring.Key;

/**
 * A request for one page of a key range, including deleted and corrupt entries. A client waits for
 * it, so it runs ahead of other scans.
 *
 * @param <P> the result type
 */
public sealed interface RangeScan<P> extends TableScan<P> {

    KeyRange keys();

    int maxRows();

    /** The size of the stored rows at which the page ends. */
    long maxBytes();

    /** Reads records, as a point read would see them. */
    record OfRecords(KeyRange keys, int maxRows, long maxBytes)
            implements RangeScan<Page<Scan.Entry, Key>> {}

    /**
     * Reads the synced register rows of the keys in the listing index. The partition-wide row in
     * the result is no newer than any of them.
     */
    record OfRegisters(KeyRange keys, int maxRows, long maxBytes)
            implements RangeScan<RegisterListing.Result> {}
}

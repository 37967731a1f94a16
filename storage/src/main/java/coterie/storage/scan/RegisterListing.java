package coterie.storage.scan;

import coterie.ring.Key;
import coterie.storage.row.RegisterRow;
import coterie.storage.row.RegisterTombstones;

/**
 * A request for one page of a bucket's register rows (the stored state of strong keys) in one
 * partition, in the byte order of their keys. It returns only rows that are synced to disk and in
 * the listing index.
 *
 * @param keys the keys to list
 * @param maxBytes the size at which the page ends
 * @param maxRunKeys see {@link RangeScan#maxRunKeys}
 */
public record RegisterListing(
        Listing keys, long maxBytes, int maxRunKeys, RegisterTombstones tombstones)
        implements TableScan<RegisterListing.Result> {

    /** Returns this listing for other keys. */
    public RegisterListing of(Listing otherKeys) {
        return new RegisterListing(otherKeys, maxBytes, maxRunKeys, tombstones);
    }

    /**
     * A page of rows, together with the row of state that the whole partition shares. That row is
     * no newer than the others.
     */
    public record Result(RegisterRow partitionRow, Page<RangeEntry<RegisterRow>, Key> page) {}
}

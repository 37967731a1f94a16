package coterie.storage;

import coterie.ring.Key;

/**
 * A request for one page of the listed, synced cells of a bucket in one partition, in the byte
 * order of their keys.
 *
 * @param keys the keys to list
 * @param maxBytes the size at which the page ends
 */
public record RegisterListing(Listing keys, long maxBytes)
        implements TableScan<RegisterListing.Result> {

    /** A page, and the partition's own cell at the same moment. */
    public record Result(RegisterRow partitionRow, Page<RegisterRowScan.Entry, Key> page) {}
}

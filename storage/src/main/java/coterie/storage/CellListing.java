package coterie.storage;

import coterie.ring.Key;

/**
 * One bounded step through the listed, synced cells of a bucket in one partition, in the byte order
 * of their keys.
 *
 * @param keys which ones
 * @param maxBytes after which the step ends
 */
public record CellListing(Listing keys, long maxBytes) implements TableScan<CellListing.Result> {

    /** A page, and the partition's own cell at the same moment. */
    public record Result(Cell own, Page<CellScan.Entry, Key> page) {}
}

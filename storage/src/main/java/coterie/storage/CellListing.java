package coterie.storage;

import coterie.ring.Key;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One bounded step through the cells of a bucket in one partition that are listed.
 *
 * @param keys which ones
 * @param maxBytes after which the step ends, though it always brings one cell if there is one
 */
public record CellListing(Listing keys, long maxBytes) {

    /**
     * What a step brought.
     *
     * @param own the partition's own cell, of the same moment
     * @param entries in the byte order of their keys
     * @param resumeAfter the last of them, or null where no more follow
     */
    public record Page(Cell own, List<CellScan.Entry> entries, @Nullable Key resumeAfter) {}
}

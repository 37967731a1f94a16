package coterie.storage;

import java.util.List;

/**
 * A request for the first keys of a bucket across several partitions of a shard. It costs one seek
 * for each partition, and reads only those partitions that have one of these keys.
 *
 * <p>The result has a page for each partition, which is valid by itself: it has all of the
 * partition's keys up to where it resumes. It may be empty.
 *
 * @param <P> the result type
 */
public sealed interface MergedListing<P> extends TableScan<P> {

    /**
     * @param limit how many keys are needed of all partitions together
     */
    record OfKeys(List<Listing> partitions, int limit) implements MergedListing<Pages<byte[]>> {}

    /**
     * @param limit how many rows outside runs are needed of all partitions together
     */
    record OfRegisters(List<RegisterListing> partitions, int limit)
            implements MergedListing<RegisterPages> {}

    /**
     * @param pages in the order of the request
     * @param hasReachedLimit whether as many keys as were needed precede every page's end. If not,
     *     the keys have run out, or the scan has reached its bound on work or size
     */
    record Pages<E>(List<Page<E, byte[]>> pages, boolean hasReachedLimit) {}

    /**
     * @param partitionRows the row that each partition shares, which is no newer than its page
     */
    record RegisterPages(List<RegisterRow> partitionRows, Pages<RangeEntry<RegisterRow>> keys) {}
}

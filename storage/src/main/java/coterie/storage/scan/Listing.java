package coterie.storage.scan;

import coterie.ring.PartitionId;
import coterie.storage.row.RegisterRow;
import coterie.storage.version.Siblings;
import coterie.storage.version.Value;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request for one page of the live keys of a bucket in one partition, in unsigned byte order. The
 * keys of corrupt records count as live, because they may be.
 *
 * @param partition the partition
 * @param bucket the bucket
 * @param prefix the key prefix, or empty for all keys
 * @param after the key after which to begin, or null
 * @param limit the maximum number of keys, at least 1; a page also ends after a bounded number of
 *     deleted keys
 * @param lastWriteWins whether a key counts as deleted if its last write was a delete, even if it
 *     has a live sibling
 * @param nowMillis values that have expired by this time count as deleted
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record Listing(
        PartitionId partition,
        String bucket,
        byte[] prefix,
        byte @Nullable [] after,
        int limit,
        boolean lastWriteWins,
        long nowMillis)
        implements TableScan<Page<byte[], byte[]>> {

    /** Creates a listing for a bucket that keeps siblings, ignoring expiry. */
    public Listing(
            PartitionId partition,
            String bucket,
            byte[] prefix,
            byte @Nullable [] after,
            int limit) {
        this(partition, bucket, prefix, after, limit, false, Value.NO_TIME);
    }

    /** Returns this listing from another key on, with at most its own limit. */
    public Listing rest(byte @Nullable [] newAfter, int maxKeys) {
        return new Listing(
                partition,
                bucket,
                prefix,
                newAfter,
                Math.min(limit, maxKeys),
                lastWriteWins,
                nowMillis);
    }

    /** Whether a reader would find the key. */
    public boolean isLive(Siblings siblings) {
        return !siblings.visibleAt(nowMillis, lastWriteWins).isAbsent();
    }

    /** The keys to list. Bounds longer than any key are truncated, which selects the same keys. */
    public KeyRange keyRange() {
        byte[] from = after == null ? null : truncate(KeyRange.successor(after));
        return new KeyRange(bucket, partition, truncate(prefix), from, null, false);
    }

    private static byte[] truncate(byte[] bound) {
        return Arrays.copyOf(bound, Math.min(bound.length, KeyRange.MAX_BOUND_BYTES));
    }

    /**
     * A request for the first keys of a bucket across several partitions of a shard. It costs one
     * seek for each partition, and reads only those partitions that have one of these keys.
     *
     * <p>The result has a page for each partition, which is valid by itself: it has all of the
     * partition's keys up to where it resumes. It may be empty.
     *
     * @param <P> the result type
     */
    public sealed interface Merged<P> extends TableScan<P> {

        /**
         * Lists ordinary keys.
         *
         * @param limit how many keys are needed of all partitions together
         */
        record OfKeys(List<Listing> partitions, int limit) implements Merged<Pages<byte[]>> {}

        /**
         * Lists ordinary keys with their small records, which the listing has to read anyway.
         *
         * @param limit how many keys are needed of all partitions together
         * @param maxRecordBytes once the records have this size, further keys have only a digest
         */
        record OfRecords(List<Listing> partitions, int limit, long maxRecordBytes)
                implements Merged<Pages<ListedRecord>> {}

        /**
         * Lists strong keys.
         *
         * @param limit how many rows outside runs are needed of all partitions together
         */
        record OfRegisters(List<RegisterListing> partitions, int limit)
                implements Merged<RegisterPages> {}

        /**
         * The page of each partition.
         *
         * @param pages in the order of the request
         * @param hasReachedLimit whether as many keys as were needed precede every page's end. If
         *     not, the keys have run out, or the scan has reached its bound on work or size
         */
        record Pages<E>(List<Page<E, byte[]>> pages, boolean hasReachedLimit) {}

        /**
         * The pages of strong keys.
         *
         * @param partitionRows the row that each partition shares, which is no newer than its page
         */
        record RegisterPages(
                List<RegisterRow> partitionRows, Pages<RangeEntry<RegisterRow>> keys) {}
    }
}

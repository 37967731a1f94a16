package coterie.storage;

import coterie.ring.PartitionId;
import coterie.storage.version.Siblings;
import org.jspecify.annotations.Nullable;

/**
 * One bounded step through the live keys of a bucket in one partition, in unsigned byte order. The
 * keys of corrupt records count as live, because they may be.
 *
 * @param partition the partition
 * @param bucket the bucket
 * @param prefix with which the keys begin, empty for all
 * @param after the key after which to begin, or null
 * @param limit the most keys of one step, at least 1; a step also ends after a bounded number of
 *     deleted keys
 * @param lastWriteWins whether a key is deleted already where its last write was a delete, though a
 *     live value stands beside it
 */
@SuppressWarnings("ArrayRecordComponent") // a request, compared by nobody
public record Listing(
        PartitionId partition,
        String bucket,
        byte[] prefix,
        byte @Nullable [] after,
        int limit,
        boolean lastWriteWins)
        implements TableScan<Page<byte[], byte[]>> {

    /** One of a bucket that keeps siblings. */
    public Listing(
            PartitionId partition,
            String bucket,
            byte[] prefix,
            byte @Nullable [] after,
            int limit) {
        this(partition, bucket, prefix, after, limit, false);
    }

    /** Whether a reader would find the key. */
    public boolean isLive(Siblings siblings) {
        return !(lastWriteWins ? siblings.lastWrittenAlone() : siblings).isAbsent();
    }
}

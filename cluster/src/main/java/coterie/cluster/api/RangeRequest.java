package coterie.cluster.api;

import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.ring.PartitionId;
import coterie.storage.scan.KeyRange;
import org.jspecify.annotations.Nullable;

/**
 * A client's request for one page of a bucket's keys in one partition, with their values.
 *
 * @param prefix the key prefix, or empty for all keys; one that names a collection is cheapest
 * @param from the inclusive lower bound, or null
 * @param before the exclusive upper bound, or null
 * @param reverse whether the highest key comes first
 * @param limit the maximum number of keys, 1 to {@value #MAX_LIMIT}
 * @param maxBytes the page ends with the key whose value reaches this total, 1 to {@value
 *     #MAX_BYTES}
 * @param n the N with which the keys were written, or null for the bucket's
 * @param r how many primaries must respond, or null for the bucket's; ignored for strong keys
 * @param kind selects the preference list if there are several regions; null for the bucket's
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record RangeRequest(
        String bucket,
        PartitionId partition,
        byte[] prefix,
        byte @Nullable [] from,
        byte @Nullable [] before,
        boolean reverse,
        int limit,
        int maxBytes,
        @Nullable Integer n,
        @Nullable ReplicaCount r,
        Quorum.@Nullable Kind kind,
        long timeoutNanos) {

    public static final int MAX_LIMIT = 1_000;
    public static final int MAX_BYTES = 4 << 20;

    /**
     * A page ends after this many deleted keys. A run on which the replicas agree counts as one.
     */
    public static final int MAX_DELETED_KEYS_PER_PAGE = 10_000;

    /** Validates on the caller's thread, because an exception in a shard ends the process. */
    public RangeRequest {
        var _ = new KeyRange(bucket, partition, prefix, from, before, reverse);
        if (limit < 1 || limit > MAX_LIMIT || maxBytes < 1 || maxBytes > MAX_BYTES) {
            throw new IllegalArgumentException(
                    "a page of " + limit + " keys and " + maxBytes + " bytes is out of range");
        }
    }

    /** Creates a request with the bucket's N and kind of quorum. */
    public RangeRequest(
            KeyRange keyRange,
            int limit,
            int maxBytes,
            @Nullable ReplicaCount r,
            long timeoutNanos) {
        this(keyRange, limit, maxBytes, null, r, null, timeoutNanos);
    }

    public RangeRequest(
            KeyRange keyRange,
            int limit,
            int maxBytes,
            @Nullable Integer n,
            @Nullable ReplicaCount r,
            Quorum.@Nullable Kind kind,
            long timeoutNanos) {
        this(
                keyRange.bucket(),
                keyRange.partition(),
                keyRange.prefix(),
                keyRange.from(),
                keyRange.before(),
                keyRange.reverse(),
                limit,
                maxBytes,
                n,
                r,
                kind,
                timeoutNanos);
    }

    public KeyRange keyRange() {
        return new KeyRange(bucket, partition, prefix, from, before, reverse);
    }

    public RangeRequest withTimeout(long nanos) {
        return new RangeRequest(keyRange(), limit, maxBytes, n, r, kind, nanos);
    }
}

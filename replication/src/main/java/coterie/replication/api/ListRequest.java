package coterie.replication.api;

import org.jspecify.annotations.Nullable;

/**
 * A client's request to list the keys of a bucket in byte order.
 *
 * @param bucket the bucket
 * @param prefix the prefix of the keys, empty for all
 * @param after the key after which to begin, or null
 * @param limit the maximum number of keys, 1 to {@link #MAX_LIMIT}
 * @param r how many replicas of each key must respond, capped at their number; null if any one is
 *     enough, even a stale one
 * @param kind selects the preference list if there are several regions; null for the bucket's
 * @param timeoutNanos the timeout
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record ListRequest(
        String bucket,
        byte[] prefix,
        byte @Nullable [] after,
        int limit,
        @Nullable ReplicaCount r,
        Quorum.@Nullable Kind kind,
        long timeoutNanos) {

    /** The maximum number of keys in one response. */
    public static final int MAX_LIMIT = 10_000;

    /** Creates a request that any single replica may serve. */
    public ListRequest(
            String bucket, byte[] prefix, byte @Nullable [] after, int limit, long timeoutNanos) {
        this(bucket, prefix, after, limit, null, null, timeoutNanos);
    }
}

package coterie.cluster.api;

import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import org.jspecify.annotations.Nullable;

/**
 * A client's request to list the keys of a bucket in byte order.
 *
 * @param bucket the bucket
 * @param prefix the prefix of the keys, empty for all
 * @param after the key after which to begin, or null
 * @param limit the maximum number of keys, 1 to {@link #MAX_LIMIT}
 * @param n the N with which the keys were written, or null for the bucket's
 * @param r how many of the bucket's primaries must respond, capped at their number; null for the
 *     bucket's, which a listing need not meet unless R + W > N and only primaries count
 * @param kind selects the preference list if there are several regions; null for the bucket's
 * @param timeoutNanos the timeout
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record ListRequest(
        String bucket,
        byte[] prefix,
        byte @Nullable [] after,
        int limit,
        @Nullable Integer n,
        @Nullable ReplicaCount r,
        Quorum.@Nullable Kind kind,
        long timeoutNanos,
        Purpose purpose) {

    /** What the keys are listed for. */
    public enum Purpose {
        BROWSE,
        /** See {@link #overlapping}. */
        OVERLAP,
        /** See {@link #forExport}. */
        EXPORT,
        /** See {@link #forDelete}. */
        DELETE
    }

    /** The maximum number of keys in one response. */
    public static final int MAX_LIMIT = 10_000;

    public ListRequest(
            String bucket,
            byte[] prefix,
            byte @Nullable [] after,
            int limit,
            @Nullable Integer n,
            @Nullable ReplicaCount r,
            Quorum.@Nullable Kind kind,
            long timeoutNanos) {
        this(bucket, prefix, after, limit, n, r, kind, timeoutNanos, Purpose.BROWSE);
    }

    /** Creates a request with the bucket's N. */
    public ListRequest(
            String bucket,
            byte[] prefix,
            byte @Nullable [] after,
            int limit,
            @Nullable ReplicaCount r,
            Quorum.@Nullable Kind kind,
            long timeoutNanos) {
        this(bucket, prefix, after, limit, null, r, kind, timeoutNanos);
    }

    /** Creates a request without consistency options. */
    public ListRequest(
            String bucket, byte[] prefix, byte @Nullable [] after, int limit, long timeoutNanos) {
        this(bucket, prefix, after, limit, null, null, timeoutNanos);
    }

    /**
     * Returns a copy that must find all keys. Unless it names its R, it fails without enough
     * primaries to overlap the bucket's w.
     */
    public ListRequest overlapping() {
        return new ListRequest(
                bucket, prefix, after, limit, n, r, kind, timeoutNanos, Purpose.OVERLAP);
    }

    /**
     * Like {@link #overlapping}, but it reads every replica, and returns the values on which they
     * agree. Whatever its R, it is partial if it may have missed a write with the bucket's w.
     */
    public ListRequest forExport() {
        return new ListRequest(
                bucket, prefix, after, limit, n, r, kind, timeoutNanos, Purpose.EXPORT);
    }

    /** Like {@link #overlapping}, but it is also partial whenever the read of a delete would be. */
    public ListRequest forDelete() {
        return new ListRequest(
                bucket, prefix, after, limit, n, r, kind, timeoutNanos, Purpose.DELETE);
    }

    public ListRequest withTimeout(long nanos) {
        return new ListRequest(bucket, prefix, after, limit, n, r, kind, nanos, purpose);
    }

    public boolean needsOverlap() {
        return purpose != Purpose.BROWSE;
    }
}

package coterie.cluster.api;

import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.ring.Key;
import coterie.storage.version.CausalContext;
import org.jspecify.annotations.Nullable;

/**
 * A client's read.
 *
 * @param minContext the causal context that the response must cover, or null
 * @param n the requested N, or null for the bucket's default
 * @param r the requested R, or null for the bucket's default
 * @param kind the requested kind of quorum, or null for the bucket's default
 * @param timeoutNanos the timeout, counted from when the node accepts the request
 * @param trace records the request's steps, or null
 * @param overlapsWrites see {@link #overlapping}
 */
public record GetRequest(
        Key key,
        @Nullable CausalContext minContext,
        @Nullable Integer n,
        @Nullable ReplicaCount r,
        Quorum.@Nullable Kind kind,
        long timeoutNanos,
        @Nullable RequestTrace trace,
        boolean overlapsWrites) {

    public GetRequest(
            Key key,
            @Nullable CausalContext minContext,
            @Nullable Integer n,
            @Nullable ReplicaCount r,
            Quorum.@Nullable Kind kind,
            long timeoutNanos,
            @Nullable RequestTrace trace) {
        this(key, minContext, n, r, kind, timeoutNanos, trace, false);
    }

    /** Creates an untraced read. */
    public GetRequest(
            Key key,
            @Nullable CausalContext minContext,
            @Nullable Integer n,
            @Nullable ReplicaCount r,
            Quorum.@Nullable Kind kind,
            long timeoutNanos) {
        this(key, minContext, n, r, kind, timeoutNanos, null);
    }

    /** Returns a copy with another required context and timeout. */
    public GetRequest withMinContext(CausalContext context, long remainingNanos) {
        return new GetRequest(key, context, n, r, kind, remainingNanos, trace, overlapsWrites);
    }

    public GetRequest withTimeout(long remainingNanos) {
        return new GetRequest(key, minContext, n, r, kind, remainingNanos, trace, overlapsWrites);
    }

    /**
     * Returns a copy for a read that decides what a write replaces. Unless it names its R, it also
     * waits for enough primaries to overlap the bucket's w, and is partial without them.
     */
    public GetRequest overlapping() {
        return new GetRequest(key, minContext, n, r, kind, timeoutNanos, trace, true);
    }
}

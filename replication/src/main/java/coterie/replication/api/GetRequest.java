package coterie.replication.api;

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
 */
public record GetRequest(
        Key key,
        @Nullable CausalContext minContext,
        @Nullable Integer n,
        @Nullable ReplicaCount r,
        Quorum.@Nullable Kind kind,
        long timeoutNanos,
        @Nullable RequestTrace trace) {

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
        return new GetRequest(key, context, n, r, kind, remainingNanos, trace);
    }

    public GetRequest withTimeout(long remainingNanos) {
        return new GetRequest(key, minContext, n, r, kind, remainingNanos, trace);
    }
}

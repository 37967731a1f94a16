package coterie.replication.api;

import coterie.ring.Key;
import coterie.storage.version.CausalContext;
import org.jspecify.annotations.Nullable;

/**
 * A client's read.
 *
 * @param key the key
 * @param minContext the context that the response must include, or null
 * @param n the N asked for, or null for the bucket's
 * @param r the R asked for, or null for the bucket's
 * @param kind the kind of quorum asked for, or null for the bucket's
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

    /** One that is not traced. */
    public GetRequest(
            Key key,
            @Nullable CausalContext minContext,
            @Nullable Integer n,
            @Nullable ReplicaCount r,
            Quorum.@Nullable Kind kind,
            long timeoutNanos) {
        this(key, minContext, n, r, kind, timeoutNanos, null);
    }

    /** The same read, whose answer must include just this, with so much time left. */
    public GetRequest withMinContext(CausalContext context, long remainingNanos) {
        return new GetRequest(key, context, n, r, kind, remainingNanos, trace);
    }

    /** The same read, with so much time left. */
    public GetRequest withTimeout(long remainingNanos) {
        return new GetRequest(key, minContext, n, r, kind, remainingNanos, trace);
    }
}

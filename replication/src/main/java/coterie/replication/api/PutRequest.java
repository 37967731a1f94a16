package coterie.replication.api;

import coterie.ring.Key;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Value;
import org.jspecify.annotations.Nullable;

/**
 * A client's write to an ordinary key.
 *
 * @param seen the client's context, or null for none
 * @param latestMillis the greatest write time that the client has seen, or null; used only with
 *     last-write-wins
 * @param n the N asked for, or null for the bucket's
 * @param w the W asked for, or null for the bucket's
 * @param kind the kind of quorum asked for, or null for the bucket's
 * @param timeoutNanos the timeout, counted from when the node accepts the request
 * @param trace records the request's steps, or null
 */
public record PutRequest(
        Key key,
        KeyWrite action,
        @Nullable CausalContext seen,
        @Nullable Long latestMillis,
        @Nullable Integer n,
        @Nullable ReplicaCount w,
        Quorum.@Nullable Kind kind,
        long timeoutNanos,
        @Nullable RequestTrace trace) {

    /** Creates an untraced put or delete, for a client that has seen no write time. */
    public PutRequest(
            Key key,
            Value value,
            @Nullable CausalContext seen,
            @Nullable Integer n,
            @Nullable ReplicaCount w,
            Quorum.@Nullable Kind kind,
            long timeoutNanos) {
        this(key, new KeyWrite.Store(value), seen, null, n, w, kind, timeoutNanos, null);
    }

    /** The same with so much time. */
    public PutRequest within(long nanos) {
        return new PutRequest(key, action, seen, latestMillis, n, w, kind, nanos, trace);
    }

    /** The same, as from a client that has seen this context and this write time. */
    public PutRequest having(CausalContext context, @Nullable Long millis) {
        return new PutRequest(key, action, context, millis, n, w, kind, timeoutNanos, trace);
    }

    /** The same, as from a client that has seen this write time. */
    public PutRequest after(long millis) {
        return new PutRequest(key, action, seen, millis, n, w, kind, timeoutNanos, trace);
    }

    /** The same write, followed by the trace. */
    public PutRequest tracedBy(RequestTrace follower) {
        return new PutRequest(key, action, seen, latestMillis, n, w, kind, timeoutNanos, follower);
    }
}

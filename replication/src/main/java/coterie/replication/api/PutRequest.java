package coterie.replication.api;

import coterie.ring.Key;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Value;
import org.jspecify.annotations.Nullable;

/**
 * A client's write to an ordinary key.
 *
 * @param context the client's causal context, or null for none
 * @param latestWriteMillis the greatest write time that the client has seen, or null; used only
 *     with last-write-wins
 * @param n the requested N, or null for the bucket's default
 * @param w the requested W, or null for the bucket's default
 * @param kind the requested kind of quorum, or null for the bucket's default
 * @param timeoutNanos the timeout, counted from when the node accepts the request
 * @param trace records the request's steps, or null
 * @param r the R of the read that precedes a touch, or a delete or overwrite without a context;
 *     null for the bucket's default
 * @param overwrite whether a put without a context replaces the key's values, or null for the
 *     bucket's default
 */
public record PutRequest(
        Key key,
        KeyWrite action,
        @Nullable CausalContext context,
        @Nullable Long latestWriteMillis,
        @Nullable Integer n,
        @Nullable ReplicaCount w,
        Quorum.@Nullable Kind kind,
        long timeoutNanos,
        @Nullable RequestTrace trace,
        @Nullable ReplicaCount r,
        @Nullable Boolean overwrite) {

    /** Creates a write that leaves R and overwriting to the bucket. */
    public PutRequest(
            Key key,
            KeyWrite action,
            @Nullable CausalContext context,
            @Nullable Long latestWriteMillis,
            @Nullable Integer n,
            @Nullable ReplicaCount w,
            Quorum.@Nullable Kind kind,
            long timeoutNanos,
            @Nullable RequestTrace trace) {
        this(key, action, context, latestWriteMillis, n, w, kind, timeoutNanos, trace, null, null);
    }

    /** Creates an untraced put or delete, for a client that has seen no write time. */
    public PutRequest(
            Key key,
            Value value,
            @Nullable CausalContext context,
            @Nullable Integer n,
            @Nullable ReplicaCount w,
            Quorum.@Nullable Kind kind,
            long timeoutNanos) {
        this(key, new KeyWrite.Store(value), context, null, n, w, kind, timeoutNanos, null);
    }

    /** Compresses the value if that is worthwhile. Requires cluster version 0.4. */
    public PutRequest compressed() {
        if (action instanceof KeyWrite.Store(Value value)
                && value.compressed() instanceof Content content
                && content.isCompressed()) {
            return withAction(new KeyWrite.Store(content));
        }
        return this;
    }

    public PutRequest withTimeout(long nanos) {
        return new PutRequest(
                key, action, context, latestWriteMillis, n, w, kind, nanos, trace, r, overwrite);
    }

    /** Returns a copy with another client context and latest write time. */
    public PutRequest withContext(CausalContext newContext, @Nullable Long millis) {
        return new PutRequest(
                key, action, newContext, millis, n, w, kind, timeoutNanos, trace, r, overwrite);
    }

    public PutRequest withTrace(RequestTrace newTrace) {
        return new PutRequest(
                key,
                action,
                context,
                latestWriteMillis,
                n,
                w,
                kind,
                timeoutNanos,
                newTrace,
                r,
                overwrite);
    }

    public PutRequest withAction(KeyWrite newAction) {
        return new PutRequest(
                key,
                newAction,
                context,
                latestWriteMillis,
                n,
                w,
                kind,
                timeoutNanos,
                trace,
                r,
                overwrite);
    }

    public PutRequest withOverwrite(boolean replaces) {
        return new PutRequest(
                key,
                action,
                context,
                latestWriteMillis,
                n,
                w,
                kind,
                timeoutNanos,
                trace,
                r,
                replaces);
    }

    /** The read that this write may need first. */
    public GetRequest precedingRead(
            @Nullable CausalContext minContext, QuorumSpec quorum, long nanos) {
        return new GetRequest(key, minContext, null, null, quorum.kind(), nanos, trace);
    }

    public boolean overwrites() {
        return overwrite != null && overwrite;
    }
}

package coterie.cluster.api;

import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.bucket.ReplicaCount;
import coterie.ring.Key;
import coterie.storage.update.Observation;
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
 * @param timeoutNanos the timeout, counted from when the node accepts the request
 * @param trace records the request's steps, or null
 */
public record PutRequest(
        Key key,
        KeyWrite action,
        @Nullable CausalContext context,
        @Nullable Long latestWriteMillis,
        WriteOptions options,
        long timeoutNanos,
        @Nullable RequestTrace trace) {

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
        this(
                key,
                action,
                context,
                latestWriteMillis,
                new WriteOptions(n, w, kind, null, null, null),
                timeoutNanos,
                trace);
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

    /** Compresses the value if that is worthwhile. */
    public PutRequest compressed() {
        if (action instanceof KeyWrite.Store(Value value)
                && value.compressed() instanceof Content content
                && content.isCompressed()) {
            return withAction(new KeyWrite.Store(content));
        }
        return this;
    }

    public PutRequest withTimeout(long nanos) {
        return new PutRequest(key, action, context, latestWriteMillis, options, nanos, trace);
    }

    /** Returns a copy with another client context and latest write time. */
    public PutRequest withContext(CausalContext newContext, @Nullable Long millis) {
        return new PutRequest(key, action, newContext, millis, options, timeoutNanos, trace);
    }

    public PutRequest withObserved(Observation observed) {
        return withOptions(options.withObserved(observed));
    }

    public PutRequest withTrace(RequestTrace newTrace) {
        return new PutRequest(
                key, action, context, latestWriteMillis, options, timeoutNanos, newTrace);
    }

    public PutRequest withAction(KeyWrite newAction) {
        return new PutRequest(
                key, newAction, context, latestWriteMillis, options, timeoutNanos, trace);
    }

    public PutRequest withOverwrite(boolean replaces) {
        return withOptions(options.withOverwrite(replaces));
    }

    public PutRequest withOptions(WriteOptions newOptions) {
        return new PutRequest(
                key, action, context, latestWriteMillis, newOptions, timeoutNanos, trace);
    }

    /** The read that this write may need first. */
    public GetRequest precedingRead(
            @Nullable CausalContext minContext, QuorumSpec quorum, long nanos) {
        return new GetRequest(key, minContext, null, null, quorum.kind(), nanos, trace);
    }
}

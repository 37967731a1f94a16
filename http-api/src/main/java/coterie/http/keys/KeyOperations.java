package coterie.http.keys;

import coterie.cluster.api.Failure;
import coterie.cluster.api.GetRequest;
import coterie.cluster.api.ImportOutcome;
import coterie.cluster.api.ImportRequest;
import coterie.cluster.api.KeyValueStore;
import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.RequestTrace;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.membership.ClusterView;
import coterie.console.UsageReport.Kind;
import coterie.console.UsageReport.Space;
import coterie.http.edge.Expiry;
import coterie.http.edge.HttpExchange;
import coterie.http.keys.body.ContextTokens;
import coterie.http.keys.body.MapDocument;
import coterie.http.keys.body.MapUpdateBody;
import coterie.http.protocol.Problem;
import coterie.http.protocol.ProblemCode;
import coterie.http.protocol.RequestRejectedException;
import coterie.http.usage.RequestMeter;
import coterie.http.usage.Use;
import coterie.ring.Key;
import coterie.storage.map.MapUpdate;
import coterie.storage.update.Change;
import coterie.storage.version.Content;
import coterie.storage.version.KeptExpiry;
import coterie.storage.version.Siblings;
import coterie.storage.version.Value;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes ordinary keys for single requests and batches, so that both have the same rules
 * and problems. Listeners are called on the thread of the key's shard.
 */
public record KeyOperations(KeyValueStore store, ClusterView cluster, RequestMeter meter) {

    /**
     * Parses the consistency headers for a bucket. If they request a session, adds {@code
     * Coterie-Session} to the response.
     */
    RequestHeaders parseOptions(HttpExchange exchange, String bucket, RequestKind kind) {

        RequestHeaders options = RequestHeaders.read(exchange.headers(), kind, bucket, cluster);
        if (options.isSession()) {
            exchange.header(RequestHeaders.SESSION, "1");
        }
        return kind == RequestKind.WRITE ? options.withWriteOptions(exchange.headers()) : options;
    }

    /** Describes a read for the usage meter. */
    @Nullable Use use(Key key, Kind kind, RequestHeaders options) {
        return options.applyTo(Use.of(Space.ORDINARY, key, kind, 0), cluster);
    }

    /** Describes a write for the usage meter. */
    @Nullable Use use(Key key, KeyWrite action, RequestHeaders options) {
        long bytes =
                switch (action) {
                    case KeyWrite.Store store -> store.value().sizeBytes();
                    case KeyWrite.UpdateMap(MapUpdate update) ->
                            update.added().stream()
                                    .mapToLong(
                                            entry -> entry.field().length() + entry.text().length())
                                    .sum();
                    case KeyWrite.Restore restore ->
                            restore.values().stream().mapToLong(Value::sizeBytes).sum();
                    case KeyWrite.Touch _, KeyWrite.StoreTouched _, KeyWrite.StoreTouchedDelta _ ->
                            0;
                };
        return options.applyTo(Use.of(Space.ORDINARY, key, Kind.WRITE, bytes), cluster);
    }

    void get(
            Key key,
            ContextTokens.@Nullable ClientContext context,
            RequestHeaders options,
            long timeoutNanos,
            @Nullable RequestTrace trace,
            Consumer<ReadOutcome> listener) {
        GetRequest request =
                new GetRequest(
                        key,
                        context == null ? null : context.context(),
                        options.n(),
                        options.requiredReplicas(),
                        options.kind(),
                        timeoutNanos,
                        trace);
        store.get(options.overlaps() ? request.overlapping() : request, listener);
    }

    void put(
            Key key,
            KeyWrite action,
            ContextTokens.@Nullable ClientContext context,
            RequestHeaders options,
            long timeoutNanos,
            @Nullable RequestTrace trace,
            Consumer<WriteOutcome> listener) {
        store.put(
                new PutRequest(
                        key,
                        action,
                        context == null ? null : context.context(),
                        context == null ? null : context.latestMillis(),
                        context == null || context.observed().isEmpty()
                                ? options.write()
                                : options.write().withObserved(context.observed()),
                        timeoutNanos,
                        trace),
                listener);
    }

    /**
     * Parses the update of a map, as the action to {@link #put}.
     *
     * @param isForced whether the update is exempt from the bucket's ttl and last-write-wins
     * @throws RequestRejectedException if it is invalid, or the bucket cannot hold maps
     */
    KeyWrite parseMapUpdate(
            Key key,
            byte[] json,
            @Nullable String requestId,
            int maxBytes,
            Expiry expiry,
            boolean isForced) {
        MapUpdate update = MapUpdateBody.parse(json, requestId, expiry.originalText(), maxBytes);
        if (update.added().size() > MapUpdate.MAX_ENTRIES) {
            throw new RequestRejectedException(
                    FailureMapper.problem(
                            key, new Change.TooManySiblings(MapUpdate.MAX_ENTRIES), true));
        }
        BucketProperties bucket = cluster.metadata().bucket(key.bucket());
        boolean keepsExpiry = expiry.keeps(cluster);
        boolean namesExpiry = !keepsExpiry && !expiry.equals(Expiry.BUCKET_DEFAULT);
        if (!isForced && bucket.conflict() == BucketProperties.Conflict.LAST_WRITE_WINS) {
            throw RequestRejectedException.conflict(
                    "the bucket '"
                            + key.bucket()
                            + "' has last-write-wins, which does not apply to maps;"
                            + " remove the property, or force the update");
        }
        if (namesExpiry || (!isForced && bucket.ttlMillis() != 0)) {
            update = update.expiringAt(expiry.resolve(cluster, key.bucket()));
        }
        return new KeyWrite.UpdateMap(keepsExpiry ? update.keepingExpiry() : update);
    }

    void read(
            Key key,
            ContextTokens.@Nullable ClientContext context,
            RequestHeaders options,
            long timeoutNanos,
            Consumer<KeyResult> listener) {
        get(
                key,
                context,
                options,
                timeoutNanos,
                null,
                outcome -> listener.accept(result(key, options, outcome)));
    }

    void write(
            Key key,
            KeyWrite action,
            ContextTokens.@Nullable ClientContext context,
            RequestHeaders options,
            long timeoutNanos,
            Consumer<KeyResult> listener) {
        put(
                key,
                action,
                context,
                options,
                timeoutNanos,
                null,
                outcome -> listener.accept(result(key, action, options, outcome)));
    }

    /** The result is 201 if the values were stored, and 204 if the key already had them. */
    void importKey(ImportRequest request, RequestHeaders options, Consumer<KeyResult> listener) {
        store.importKey(
                request, outcome -> listener.accept(result(request.key(), options, outcome)));
    }

    private KeyResult result(Key key, RequestHeaders options, ImportOutcome outcome) {
        return switch (outcome) {
            case ImportOutcome.Attempted(Failure failure) -> {
                meter.recordWriteFailure(failure);
                yield KeyResult.failed(key, problem(key, options, failure, true, "R or W"));
            }
            case ImportOutcome.Attempted(WriteOutcome write) -> {
                // The action only selects the wording of a rejection, and the expiry to report.
                KeyResult result = result(key, KeyWrite.Store.DELETE, options, write);
                yield result.problem() == null ? result.withStatus(201) : result;
            }
            case ImportOutcome.Unchanged(ReadOutcome.Read read) ->
                    KeyResult.written(key, null)
                            .withPartialRead(read.partialRead(), read.lacksOnlyMajority());
            case ImportOutcome.Kept _ ->
                    KeyResult.failed(
                            key,
                            Problem.of(
                                    ProblemCode.PRECONDITION_FAILED,
                                    "'" + key + "' has another value"));
            case ImportOutcome.Contended _ ->
                    KeyResult.failed(
                            key,
                            Problem.of(
                                    ProblemCode.CONFLICT,
                                    "other writes keep changing '" + key + "'"));
        };
    }

    KeyResult result(Key key, RequestHeaders options, ReadOutcome outcome) {
        return switch (outcome) {
            case ReadOutcome.Read read ->
                    result(key, read).withPartialRead(read.partialRead(), read.lacksOnlyMajority());
            case Failure failure -> KeyResult.failed(key, problem(key, options, failure, false));
        };
    }

    private KeyResult result(Key key, ReadOutcome.Read read) {
        Siblings siblings = read.siblings();
        String context = siblings.context().isEmpty() ? null : ContextTokens.encode(key, read);
        if (siblings.isAbsent()) {
            Problem problem =
                    ReadResponseWriter.notFound(
                            key, siblings, cluster.metadata().strong().isInUse());
            return new KeyResult(404, key, context, null, problem);
        }
        return new KeyResult(
                MapDocument.isSingleValue(siblings) ? 200 : 300, key, context, siblings, null);
    }

    KeyResult result(Key key, KeyWrite action, RequestHeaders options, WriteOutcome outcome) {
        return switch (outcome) {
            case WriteOutcome.Written written
                    when action instanceof KeyWrite.UpdateMap(MapUpdate update) ->
                    KeyResult.written(key, null)
                            .expiringAt(
                                    update.expiresOnlyIfNew()
                                            ? Value.NEVER
                                            : update.expiresAtMillis().orElse(Value.NEVER))
                            .withPartialRead(written.partialRead(), false);
            case WriteOutcome.Written written -> {
                meter.recordSiblings(key, written.siblingCount());
                // The stored value may have kept an expiry, or be that of an earlier attempt.
                KeptExpiry kept = written.observed().expiry();
                yield new KeyResult(
                        204,
                        key,
                        ContextTokens.encode(
                                key,
                                written.context(),
                                written.latestWriteMillis(),
                                written.observed()),
                        null,
                        null,
                        action instanceof KeyWrite.Store(Content _) && kept != null
                                ? kept.expiresAtMillis()
                                : action.expiresAtMillis(),
                        written,
                        written.partialRead(),
                        written.partialRead() != null);
            }
            case WriteOutcome.NotTouched(ReadOutcome.Read read) ->
                    read.siblings().isAbsent()
                            ? result(key, read)
                            : KeyResult.failed(
                                    key,
                                    Problem.of(
                                            ProblemCode.CONFLICT,
                                            "'"
                                                    + key
                                                    + (read.siblings().hasMapEntries()
                                                            ? "' is a map: send the expiry with an update (POST)"
                                                            : "' has siblings that a touch cannot renew")));
            case WriteOutcome.Rejected rejected ->
                    KeyResult.failed(key, FailureMapper.problem(key, rejected.reason(), action));
            case Failure failure -> {
                meter.recordWriteFailure(failure);
                yield KeyResult.failed(key, problem(key, options, failure, true));
            }
        };
    }

    Problem problem(Key key, RequestHeaders options, Failure failure, boolean isWrite) {
        return problem(key, options, failure, isWrite, isWrite ? "W" : "R");
    }

    /**
     * @param quorums what the client could lower
     */
    private Problem problem(
            Key key, RequestHeaders options, Failure failure, boolean isWrite, String quorums) {
        if (!options.isSession()) {
            Problem problem = FailureMapper.problem(failure, isWrite);
            return failure instanceof Failure.QuorumNotMet notMet
                            && notMet.required() > 1
                            && !notMet.mayHaveLostData()
                    ? problem.withAdvice("a lower " + quorums + " may succeed")
                    : problem;
        }
        int n = Math.min(cluster.metadata().bucket(key.bucket()).n(), cluster.eligibleOwnerCount());
        return FailureMapper.sessionProblem(
                failure, ReplicaCount.Symbolic.QUORUM.resolve(n), isWrite);
    }
}

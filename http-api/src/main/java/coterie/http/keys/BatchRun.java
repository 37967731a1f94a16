package coterie.http.keys;

import coterie.cluster.api.ImportRequest;
import coterie.cluster.api.KeyWrite;
import coterie.cluster.metadata.Grant;
import coterie.console.UsageReport.Kind;
import coterie.http.edge.HttpExchange;
import coterie.http.edge.RequestFilter;
import coterie.http.edge.Subrequests;
import coterie.http.keys.body.ContextTokens;
import coterie.http.protocol.ApiOperation;
import coterie.http.protocol.Problem;
import coterie.http.protocol.ProblemCode;
import coterie.http.protocol.RequestRejectedException;
import coterie.http.usage.Use;
import coterie.ring.Key;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Collects the requests of one batch, in whichever format, and runs them. Confined to the
 * exchange's event loop.
 */
final class BatchRun {

    /** Starts a validated request. */
    interface Action {
        void start(long timeoutNanos, Consumer<KeyResult> listener);
    }

    record Item(@Nullable Key key, ApiOperation operation, @Nullable Use use, Action action)
            implements Subrequests.Subrequest<KeyResult> {

        @Override
        public void start(long timeoutNanos, Consumer<KeyResult> listener) {
            action.start(timeoutNanos, listener);
        }

        @Override
        public KeyResult failureResult(Problem problem) {
            return KeyResult.failed(key, problem);
        }
    }

    private final BatchRoute route;
    private final KeyOperations keys;
    private final HttpExchange exchange;
    private final List<Item> items = new ArrayList<>();
    private final Map<String, RequestHeaders> readOptions = new HashMap<>();
    private final Map<String, RequestHeaders> writeOptions = new HashMap<>();
    private @Nullable Subrequests<KeyResult> subrequests;

    BatchRun(BatchRoute route, HttpExchange exchange) {
        this.route = route;
        this.keys = route.keyOperations();
        this.exchange = exchange;
    }

    /**
     * Returns what the batch's headers mean for a request to this bucket.
     *
     * @throws RequestRejectedException if the caller lacks the role, or a header is invalid
     */
    RequestHeaders authorizeAndGetOptions(String bucket, boolean isRead) {
        Map<String, RequestHeaders> known = isRead ? readOptions : writeOptions;
        RequestHeaders options = known.get(bucket);
        if (options == null) {
            RequestFilter.requireRole(
                    exchange, isRead ? Grant.Role.READ : Grant.Role.WRITE, bucket);
            options =
                    keys.parseOptions(
                            exchange, bucket, isRead ? RequestKind.READ : RequestKind.WRITE);
            known.put(bucket, options);
        }
        return options;
    }

    /**
     * @param filter applied to the result before it counts against the response quota
     */
    void addRead(
            Key key,
            ContextTokens.@Nullable ClientContext context,
            RequestHeaders options,
            UnaryOperator<KeyResult> filter) {
        items.add(
                new Item(
                        key,
                        ApiOperation.GET,
                        keys.use(key, Kind.READ, options),
                        (timeoutNanos, listener) ->
                                keys.read(
                                        key,
                                        context,
                                        options,
                                        timeoutNanos,
                                        result -> listener.accept(filter.apply(result)))));
    }

    void addWrite(
            Key key,
            ApiOperation operation,
            KeyWrite write,
            ContextTokens.@Nullable ClientContext context,
            RequestHeaders options) {
        items.add(
                new Item(
                        key,
                        operation,
                        keys.use(key, write, options),
                        (timeoutNanos, listener) ->
                                keys.write(key, write, context, options, timeoutNanos, listener)));
    }

    void addImport(
            Key key,
            ApiOperation operation,
            Value value,
            boolean keepsExisting,
            ContextTokens.@Nullable ClientContext context,
            RequestHeaders options) {
        KeyWrite.Restore values = new KeyWrite.Restore(List.of(value), Value.NEVER);
        CausalContext earlier = context == null ? null : context.context();
        Action action =
                (timeoutNanos, listener) ->
                        keys.importKey(
                                new ImportRequest(
                                        key,
                                        values,
                                        earlier,
                                        options.write(),
                                        keepsExisting,
                                        false,
                                        timeoutNanos),
                                options,
                                listener);
        items.add(new Item(key, operation, keys.use(key, values, options), action));
    }

    void addFailure(@Nullable Key key, ApiOperation operation, RequestRejectedException cause) {
        KeyResult result = KeyResult.failed(key, cause.problem());
        items.add(new Item(key, operation, null, (_, listener) -> listener.accept(result)));
    }

    /**
     * Rejects the whole batch if a header is malformed. An out-of-range quorum depends on the
     * bucket, so it fails only single requests.
     */
    void rejectMalformedHeaders() {
        for (RequestKind kind : List.of(RequestKind.READ, RequestKind.WRITE)) {
            try {
                var _ = keys.parseOptions(exchange, "", kind);
            } catch (RequestRejectedException e) {
                if (e.problem().code() != ProblemCode.INVALID_QUORUM) {
                    throw e;
                }
            }
        }
    }

    void start(long timeoutNanos, Subrequests.Sink<KeyResult> response) {
        subrequests =
                new Subrequests<>(
                        exchange,
                        route.admission(),
                        route.gate(),
                        timeoutNanos,
                        items.iterator(),
                        response);
        resume();
    }

    /** Continues after the response has become ready for further results. */
    void resume() {
        Objects.requireNonNull(subrequests).resume();
    }
}

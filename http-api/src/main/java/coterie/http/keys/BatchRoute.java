package coterie.http.keys;

import coterie.http.edge.AdmissionControl;
import coterie.http.edge.ApiOperation;
import coterie.http.edge.BodyReader;
import coterie.http.edge.HeaderValues;
import coterie.http.edge.HttpExchange;
import coterie.http.edge.Json;
import coterie.http.edge.Problem;
import coterie.http.edge.ProblemCode;
import coterie.http.edge.ReadinessGate;
import coterie.http.edge.RequestFilter;
import coterie.http.edge.RequestRejectedException;
import coterie.http.edge.Subrequests;
import coterie.replication.api.KeyWrite;
import coterie.replication.membership.metadata.Grant;
import coterie.ring.Key;
import coterie.storage.version.Value;
import io.vertx.core.http.HttpHeaders;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles {@code POST /v1/batch}: many requests for ordinary keys, each with its own result.
 *
 * <p>The whole body is read before anything starts. Many clients send everything before they read,
 * and would deadlock with a node that did both at once.
 */
public record BatchRoute(
        KeyOperations keys, AdmissionControl admission, ReadinessGate gate, int maxValueBytes) {

    public static final int MAX_REQUESTS = 1_000;
    public static final int MAX_BYTES = 8 << 20;
    public static final String LINES_TYPE = "application/x-ndjson";

    public void post(HttpExchange exchange) {
        RequestHeaders.rejectThoseOfOneKey(exchange.headers(), "a batch");
        long timeoutNanos = HeaderValues.timeoutNanos(exchange.headers());
        boolean isLines = isLines(exchange);
        BodyReader.hold(
                exchange,
                MAX_BYTES,
                (bytes, body) -> {
                    Batch batch = new Batch(this, exchange);
                    BatchBody.parse(bytes, isLines).forEach(batch::add);
                    batch.run(timeoutNanos, isLines, body);
                });
    }

    private static boolean isLines(HttpExchange exchange) {
        String header =
                Objects.requireNonNullElse(exchange.headers().get(HttpHeaders.CONTENT_TYPE), "");
        return switch (MediaType.of(header).type()) {
            case LINES_TYPE -> true;
            case Json.CONTENT_TYPE -> false;
            default ->
                    throw HeaderValues.oneOf(
                            "Content-Type", header, LINES_TYPE + " or " + Json.CONTENT_TYPE);
        };
    }

    /** The bucket and the kind of a request, which determine what its headers mean. */
    private record Scope(String bucket, RequestKind kind) {}

    /** Starts a validated request. */
    private interface Action {
        void start(long timeoutNanos, Consumer<KeyResult> listener);
    }

    private record Item(@Nullable Key key, ApiOperation operation, Action action)
            implements Subrequests.Subrequest<KeyResult> {

        @Override
        public void start(long timeoutNanos, Consumer<KeyResult> listener) {
            action.start(timeoutNanos, listener);
        }

        @Override
        public KeyResult failed(Problem problem) {
            return KeyResult.failed(key, problem);
        }
    }

    /** One batch, from its validation to its last result. */
    private static final class Batch {

        private final BatchRoute route;
        private final HttpExchange exchange;
        private final List<Item> items = new ArrayList<>();
        private final Map<Scope, RequestHeaders> headers = new HashMap<>();
        private @Nullable Subrequests<KeyResult> running;

        Batch(BatchRoute route, HttpExchange exchange) {
            this.route = route;
            this.exchange = exchange;
        }

        void add(BatchBody.Entry entry) {
            Key key = null;
            Action action;
            try {
                key = entry.fields().ordinaryKey();
                action = action(key, entry);
            } catch (RequestRejectedException e) {
                KeyResult result = KeyResult.failed(key, e.problem());
                action = (_, listener) -> listener.accept(result);
            }
            items.add(new Item(key, entry.operation(), action));
        }

        private Action action(Key key, BatchBody.Entry entry) {
            boolean isRead = entry.operation() == ApiOperation.GET;
            RequestFilter.require(
                    exchange, isRead ? Grant.Role.READ : Grant.Role.WRITE, key.bucket());
            RequestHeaders asked =
                    headers.computeIfAbsent(
                            new Scope(key.bucket(), isRead ? RequestKind.READ : RequestKind.WRITE),
                            scope -> route.keys().headers(exchange, scope.bucket(), scope.kind()));
            ContextTokens.Seen seen =
                    ContextTokens.seen(key, entry.fields().optional("context"), "context");
            KeyWrite write = writeOf(key, entry);
            return isRead
                    ? (nanos, listener) -> route.keys().read(key, seen, asked, nanos, listener)
                    : (nanos, listener) ->
                            route.keys().write(key, write, seen, asked, nanos, listener);
        }

        private KeyWrite update(Key key, KeyEntry fields) {
            byte[] json = fields.update();
            if (json == null) {
                throw fields.wrong("has none of " + MapUpdateBody.MEMBERS);
            }
            if (fields.value(_ -> Value.NEVER) != null) {
                throw fields.wrong("has a value, but only a put takes one");
            }
            int maxBytes = MapUpdateBody.maxBytes(route.maxValueBytes());
            if (json.length > maxBytes) {
                throw new RequestRejectedException(
                        BodyReader.tooLarge("the update of " + json.length + " bytes", maxBytes));
            }
            String requestId = StrongHeaders.requestId("id", fields.optional("id"));
            return route.keys().update(key, json, requestId, route.maxValueBytes(), false);
        }

        private KeyWrite writeOf(Key key, BatchBody.Entry entry) {
            if (entry.operation() == ApiOperation.UPDATE) {
                return update(key, entry.fields());
            }
            if (entry.fields().update() != null || entry.fields().optional("id") != null) {
                throw entry.fields()
                        .wrong("has 'id' or changes to a map, but only an update takes those");
            }
            Value value =
                    entry.fields()
                            .value(expiry -> expiry.resolve(route.keys().cluster(), key.bucket()));
            if ((entry.operation() == ApiOperation.PUT) != (value != null)) {
                throw entry.fields()
                        .wrong(
                                value == null
                                        ? "is a put, but has none of json, text and base64"
                                        : "has a value, but only a put takes one");
            }
            if (value != null && value.sizeBytes() > route.maxValueBytes()) {
                throw new RequestRejectedException(
                        BodyReader.tooLarge(
                                "the value of " + value.sizeBytes() + " bytes",
                                route.maxValueBytes()));
            }
            return value == null ? KeyWrite.DELETE : new KeyWrite.Store(value);
        }

        void run(long timeoutNanos, boolean isLines, BodyReader body) {
            rejectMalformedHeaders();
            BatchResponse response =
                    new BatchResponse(exchange, isLines, this::resume, body::release);
            running =
                    new Subrequests<>(
                            exchange,
                            route.admission(),
                            route.gate(),
                            timeoutNanos,
                            items.iterator(),
                            response);
            resume();
        }

        /** A quorum can be out of range for some buckets only, but a typo concerns all requests. */
        private void rejectMalformedHeaders() {
            for (RequestKind kind : List.of(RequestKind.READ, RequestKind.WRITE)) {
                try {
                    var _ = route.keys().headers(exchange, "", kind);
                } catch (RequestRejectedException e) {
                    if (e.problem().code() != ProblemCode.INVALID_QUORUM) {
                        throw e;
                    }
                }
            }
        }

        private void resume() {
            Objects.requireNonNull(running).resume();
        }
    }
}

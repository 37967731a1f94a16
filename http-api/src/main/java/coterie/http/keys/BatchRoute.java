package coterie.http.keys;

import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.WriteOptions;
import coterie.cluster.metadata.Grant;
import coterie.console.UsageReport.Kind;
import coterie.http.edge.AdmissionControl;
import coterie.http.edge.BodyReader;
import coterie.http.edge.HeaderValues;
import coterie.http.edge.HttpExchange;
import coterie.http.edge.Offload;
import coterie.http.edge.ReadinessGate;
import coterie.http.edge.RequestFilter;
import coterie.http.edge.Subrequests;
import coterie.http.keys.body.ContextTokens;
import coterie.http.keys.body.KeyEntry;
import coterie.http.keys.body.MapUpdateBody;
import coterie.http.keys.body.MediaType;
import coterie.http.protocol.ApiOperation;
import coterie.http.protocol.Json;
import coterie.http.protocol.Problem;
import coterie.http.protocol.ProblemCode;
import coterie.http.protocol.RequestRejectedException;
import coterie.http.usage.Use;
import coterie.ring.Key;
import coterie.storage.version.Value;
import io.vertx.core.http.HttpHeaders;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Handles {@code POST /v1/batch}: many requests for ordinary keys, each with its own result.
 *
 * <p>The whole body is read before any request starts. Many clients read no response until they
 * have sent the whole body, so responding earlier could deadlock.
 */
public record BatchRoute(
        KeyOperations keyOperations,
        AdmissionControl admission,
        ReadinessGate gate,
        int maxValueBytes) {

    public static final int MAX_REQUESTS = 1_000;
    public static final int MAX_BYTES = 8 << 20;
    public static final String NDJSON_TYPE = "application/x-ndjson";

    public void post(HttpExchange exchange) {
        RequestHeaders.rejectSingleKeyHeaders(exchange.headers(), "a batch");
        long timeoutNanos = HeaderValues.timeoutNanos(exchange.headers());
        boolean isNdjson = isNdjson(exchange);
        Batch batch = new Batch(this, exchange);
        Offload.readAndParse(
                exchange,
                MAX_BYTES,
                bytes ->
                        BatchSplitter.split(bytes, isNdjson).stream()
                                .map(slice -> batch.parse(bytes, slice))
                                .toList(),
                (requests, body) -> {
                    batch.addAll(requests);
                    batch.run(timeoutNanos, isNdjson, body);
                });
    }

    private static boolean isNdjson(HttpExchange exchange) {
        String header =
                Objects.requireNonNullElse(exchange.headers().get(HttpHeaders.CONTENT_TYPE), "");
        return switch (MediaType.of(header).type()) {
            case NDJSON_TYPE -> true;
            case Json.CONTENT_TYPE -> false;
            default ->
                    throw HeaderValues.invalidValue(
                            "Content-Type", header, NDJSON_TYPE + " or " + Json.CONTENT_TYPE);
        };
    }

    /** The bucket and the kind of a request, which determine what its headers mean. */
    private record OptionsCacheKey(String bucket, RequestKind kind) {}

    /** Starts a validated request. */
    private interface Action {
        void start(long timeoutNanos, Consumer<KeyResult> listener);
    }

    /** A parsed request, which still needs authorization and the options of its bucket. */
    private record Parsed(@Nullable Key key, ApiOperation operation, Supplier<Item> item) {}

    private record Item(@Nullable Key key, ApiOperation operation, @Nullable Use use, Action action)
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

    /** One batch, from its validation to its last result. */
    private static final class Batch {

        private final BatchRoute route;
        private final HttpExchange exchange;
        private final List<Item> items = new ArrayList<>();
        private final Map<OptionsCacheKey, RequestHeaders> optionsCache = new HashMap<>();
        private @Nullable Subrequests<KeyResult> subrequests;

        /**
         * The writes of these keys ignore the batch's attempt, because resending one would cancel
         * the others.
         */
        private final Set<Key> repeatedKeys = new HashSet<>();

        Batch(BatchRoute route, HttpExchange exchange) {
            this.route = route;
            this.exchange = exchange;
        }

        /** May run on a worker thread. */
        Parsed parse(byte[] body, BatchSplitter.Slice slice) {
            try {
                return parse(BatchBody.parse(body, slice));
            } catch (RequestRejectedException e) {
                ApiOperation unknown = ApiOperation.OTHER;
                return new Parsed(null, unknown, () -> failure(null, unknown, e));
            }
        }

        private Parsed parse(BatchBody.Entry entry) {
            ApiOperation operation = entry.operation();
            Key key;
            try {
                key = entry.fields().ordinaryKey();
            } catch (RequestRejectedException e) {
                return new Parsed(null, operation, () -> failure(null, operation, e));
            }
            boolean isRead = operation == ApiOperation.GET;
            try {
                ContextTokens.ClientContext context =
                        ContextTokens.decodeOptional(
                                key, entry.fields().optional("context"), "context");
                KeyWrite write = parseWrite(key, entry);
                return new Parsed(key, operation, () -> item(key, entry, context, write));
            } catch (RequestRejectedException e) {
                return new Parsed(
                        key,
                        operation,
                        () -> {
                            // A missing role or a bad header takes precedence.
                            var _ = authorizeAndGetOptions(key, isRead);
                            return failure(key, operation, e);
                        });
            }
        }

        void addAll(List<Parsed> requests) {
            if (exchange.headers().contains(RequestHeaders.ATTEMPT)) {
                Set<Key> written = HashSet.newHashSet(requests.size());
                for (Parsed request : requests) {
                    if (request.operation() != ApiOperation.GET
                            && request.key() != null
                            && !written.add(request.key())) {
                        repeatedKeys.add(request.key());
                    }
                }
            }
            requests.forEach(this::add);
        }

        private void add(Parsed request) {
            try {
                items.add(request.item().get());
            } catch (RequestRejectedException e) {
                items.add(failure(request.key(), request.operation(), e));
            }
        }

        private static Item failure(
                @Nullable Key key, ApiOperation operation, RequestRejectedException rejection) {
            KeyResult result = KeyResult.failed(key, rejection.problem());
            return new Item(key, operation, null, (_, listener) -> listener.accept(result));
        }

        private RequestHeaders authorizeAndGetOptions(Key key, boolean isRead) {
            RequestFilter.requireRole(
                    exchange, isRead ? Grant.Role.READ : Grant.Role.WRITE, key.bucket());
            return optionsCache.computeIfAbsent(
                    new OptionsCacheKey(
                            key.bucket(), isRead ? RequestKind.READ : RequestKind.WRITE),
                    cacheKey ->
                            route.keyOperations()
                                    .parseOptions(exchange, cacheKey.bucket(), cacheKey.kind()));
        }

        private RequestHeaders optionsOf(Key key, BatchBody.Entry entry, KeyWrite write) {
            boolean isRead = entry.operation() == ApiOperation.GET;
            KeyEntry fields = entry.fields();
            RequestHeaders options =
                    authorizeAndGetOptions(key, isRead)
                            .withOverwrite(fields.overwrite())
                            .keepingExpiry(
                                    write instanceof KeyWrite.Store
                                            && fields.expiry()
                                                    .keeps(route.keyOperations().cluster()));
            String attempt = fields.optional("attempt");
            if (attempt != null && isRead) {
                throw fields.invalid("has an attempt, but only a write takes one");
            }
            if (attempt != null || !repeatedKeys.contains(key)) {
                return options.withAttempt("attempt", attempt);
            }
            if (options.write().attemptAgeMillis() != WriteOptions.UNKNOWN_AGE
                    && fields.optional("id") == null) {
                throw fields.invalid(
                        "is one of several writes of its key, so its resend needs an attempt of its own");
            }
            return options.withoutAttempt();
        }

        private Item item(
                Key key,
                BatchBody.Entry entry,
                ContextTokens.@Nullable ClientContext context,
                KeyWrite write) {
            ApiOperation operation = entry.operation();
            boolean isRead = operation == ApiOperation.GET;
            RequestHeaders options = optionsOf(key, entry, write);
            KeyOperations keys = route.keyOperations();
            return isRead
                    ? new Item(
                            key,
                            operation,
                            keys.use(key, Kind.READ, options),
                            (timeoutNanos, listener) ->
                                    keys.read(key, context, options, timeoutNanos, listener))
                    : new Item(
                            key,
                            operation,
                            keys.use(key, write, options),
                            (timeoutNanos, listener) ->
                                    keys.write(
                                            key, write, context, options, timeoutNanos, listener));
        }

        private KeyWrite parseMapUpdate(Key key, KeyEntry fields) {
            byte[] json = fields.mapUpdateJson();
            if (json == null) {
                throw fields.invalid("has none of " + MapUpdateBody.OPERATIONS);
            }
            if (fields.value() != null) {
                throw fields.invalid("has a value, but only a put takes one");
            }
            int maxBytes = MapUpdateBody.maxBytes(route.maxValueBytes());
            if (json.length > maxBytes) {
                throw new RequestRejectedException(
                        BodyReader.tooLarge(
                                "the update of " + json.length + " bytes", "update", maxBytes));
            }
            String requestId = StrongKeyHeaders.requestId("id", fields.optional("id"));
            return route.keyOperations()
                    .parseMapUpdate(
                            key, json, requestId, route.maxValueBytes(), fields.expiry(), false);
        }

        private KeyWrite parseWrite(Key key, BatchBody.Entry entry) {
            if (entry.operation() == ApiOperation.UPDATE) {
                return parseMapUpdate(key, entry.fields());
            }
            if (entry.fields().mapUpdateJson() != null || entry.fields().optional("id") != null) {
                throw entry.fields()
                        .invalid("has 'id' or changes to a map, but only an update takes those");
            }
            Value value =
                    entry.fields()
                            .value(expiry ->
                                    expiry.resolve(route.keyOperations().cluster(), key.bucket()));
            if ((entry.operation() == ApiOperation.PUT) != (value != null)) {
                throw entry.fields()
                        .invalid(
                                value == null
                                        ? "is a put, but has none of json, text and base64"
                                        : "has a value, but only a put takes one");
            }
            if (value != null && value.sizeBytes() > route.maxValueBytes()) {
                throw new RequestRejectedException(
                        BodyReader.tooLarge(
                                "the value of " + value.sizeBytes() + " bytes",
                                "value",
                                route.maxValueBytes()));
            }
            return value == null ? KeyWrite.Store.DELETE : new KeyWrite.Store(value);
        }

        void run(long timeoutNanos, boolean isNdjson, BodyReader body) {
            rejectMalformedHeaders();
            BatchResponse response =
                    new BatchResponse(exchange, isNdjson, this::resume, body::release);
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

        /**
         * Rejects the whole batch if a header is malformed. An out-of-range quorum depends on the
         * bucket, so it fails only single requests.
         */
        private void rejectMalformedHeaders() {
            for (RequestKind kind : List.of(RequestKind.READ, RequestKind.WRITE)) {
                try {
                    var _ = route.keyOperations().parseOptions(exchange, "", kind);
                } catch (RequestRejectedException e) {
                    if (e.problem().code() != ProblemCode.INVALID_QUORUM) {
                        throw e;
                    }
                }
            }
        }

        private void resume() {
            Objects.requireNonNull(subrequests).resume();
        }
    }
}

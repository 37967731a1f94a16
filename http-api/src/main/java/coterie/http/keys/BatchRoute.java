package coterie.http.keys;

import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.WriteOptions;
import coterie.http.edge.AdmissionControl;
import coterie.http.edge.BodyReader;
import coterie.http.edge.HeaderValues;
import coterie.http.edge.HttpExchange;
import coterie.http.edge.Offload;
import coterie.http.edge.ReadinessGate;
import coterie.http.keys.body.ContextTokens;
import coterie.http.keys.body.KeyEntry;
import coterie.http.keys.body.MapUpdateBody;
import coterie.http.keys.body.MediaType;
import coterie.http.keys.body.RenderedMapCache;
import coterie.http.protocol.ApiOperation;
import coterie.http.protocol.Json;
import coterie.http.protocol.RequestRejectedException;
import coterie.ring.Key;
import coterie.storage.version.Value;
import io.vertx.core.http.HttpHeaders;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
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
        RenderedMapCache renderedMaps,
        int maxValueBytes) {

    public static final int MAX_REQUESTS = 1_000;
    public static final int MAX_BYTES = 8 << 20;
    public static final String NDJSON_TYPE = "application/x-ndjson";

    public void post(HttpExchange exchange) {
        RequestHeaders.rejectSingleKeyHeaders(exchange.headers(), "a batch");
        long timeoutNanos = HeaderValues.timeoutNanos(exchange.headers());
        BatchRun run = new BatchRun(this, exchange);
        String type = contentType(exchange);
        if (type.equals(MultiplexedBatch.CONTENT_TYPE)) {
            new MultiplexedBatch(this, exchange, run).post(timeoutNanos);
            return;
        }
        boolean isNdjson = type.equals(NDJSON_TYPE);
        Batch batch = new Batch(this, exchange, run);
        BodyReader.readAndRetain(
                exchange,
                MAX_BYTES,
                (bytes, body) -> {
                    Runnable parse =
                            () ->
                                    Offload.parse(
                                            exchange,
                                            body,
                                            bytes.length,
                                            () -> batch.parseAll(bytes, isNdjson),
                                            requests -> {
                                                batch.addAll(requests);
                                                run.rejectMalformedHeaders();
                                                run.start(
                                                        timeoutNanos,
                                                        new BatchResponse(
                                                                exchange,
                                                                isNdjson,
                                                                run::resume,
                                                                body::release));
                                            });
                    if (bytes.length < Offload.MIN_BYTES) {
                        parse.run();
                    } else {
                        admission.admitUnparsed(exchange, timeoutNanos, body, bytes, parse);
                    }
                });
    }

    private static String contentType(HttpExchange exchange) {
        String header =
                Objects.requireNonNullElse(exchange.headers().get(HttpHeaders.CONTENT_TYPE), "");
        String type = MediaType.of(header).type();
        return switch (type) {
            case NDJSON_TYPE, Json.CONTENT_TYPE, MultiplexedBatch.CONTENT_TYPE -> type;
            default ->
                    throw HeaderValues.invalidValue(
                            "Content-Type", header, NDJSON_TYPE + " or " + Json.CONTENT_TYPE);
        };
    }

    static void requireAllowedSize(Value value, int maxValueBytes) {
        if (value.sizeBytes() > maxValueBytes) {
            throw new RequestRejectedException(
                    BodyReader.tooLarge(
                            "the value of " + value.sizeBytes() + " bytes",
                            "value",
                            maxValueBytes));
        }
    }

    /**
     * A parsed request.
     *
     * @param add authorizes it, and adds it to the run with the options of its bucket
     */
    private record Parsed(@Nullable Key key, ApiOperation operation, Runnable add) {}

    /** Validates the requests of a batch in JSON. */
    private static final class Batch {

        private final BatchRoute route;
        private final HttpExchange exchange;
        private final BatchRun run;

        /**
         * The writes of these keys ignore the batch's attempt, because resending one would cancel
         * the others.
         */
        private final Set<Key> repeatedKeys = new HashSet<>();

        Batch(BatchRoute route, HttpExchange exchange, BatchRun run) {
            this.route = route;
            this.run = run;
            this.exchange = exchange;
        }

        /** May run on a worker thread. */
        List<Parsed> parseAll(byte[] body, boolean isNdjson) {
            List<BatchBody.Entry> entries = BatchBody.parseIfWellFormed(body, isNdjson);
            if (entries != null) {
                return entries.stream().map(this::parse).toList();
            }
            return BatchSplitter.split(body, isNdjson).stream()
                    .map(slice -> parse(body, slice))
                    .toList();
        }

        private Parsed parse(byte[] body, BatchSplitter.Slice slice) {
            try {
                return parse(BatchBody.parse(body, slice));
            } catch (RequestRejectedException e) {
                ApiOperation unknown = ApiOperation.OTHER;
                return new Parsed(null, unknown, () -> run.addFailure(null, unknown, e));
            }
        }

        private Parsed parse(BatchBody.Entry entry) {
            ApiOperation operation = entry.operation();
            Key key;
            try {
                key = entry.fields().ordinaryKey();
            } catch (RequestRejectedException e) {
                return new Parsed(null, operation, () -> run.addFailure(null, operation, e));
            }
            boolean isRead = operation == ApiOperation.GET;
            try {
                ContextTokens.ClientContext context =
                        ContextTokens.decodeOptional(
                                key, entry.fields().optional("context"), "context");
                KeyWrite write = parseWrite(key, entry);
                return new Parsed(key, operation, () -> add(key, entry, context, write));
            } catch (RequestRejectedException e) {
                return new Parsed(
                        key,
                        operation,
                        () -> {
                            // A missing role or a bad header takes precedence.
                            var _ = run.authorizeAndGetOptions(key.bucket(), isRead);
                            run.addFailure(key, operation, e);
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
                request.add().run();
            } catch (RequestRejectedException e) {
                run.addFailure(request.key(), request.operation(), e);
            }
        }

        private RequestHeaders optionsOf(Key key, BatchBody.Entry entry, KeyWrite write) {
            boolean isRead = entry.operation() == ApiOperation.GET;
            KeyEntry fields = entry.fields();
            RequestHeaders options =
                    run.authorizeAndGetOptions(key.bucket(), isRead)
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

        private void add(
                Key key,
                BatchBody.Entry entry,
                ContextTokens.@Nullable ClientContext context,
                KeyWrite write) {
            RequestHeaders options = optionsOf(key, entry, write);
            String mode = entry.fields().optional("mode");
            if (mode != null) {
                if (entry.operation() == ApiOperation.GET
                        || !(write instanceof KeyWrite.Store(Value value))
                        || entry.fields().overwrite() != null
                        || options.write().keepsExpiry()) {
                    throw entry.fields()
                            .invalid(
                                    "has a mode, which only a put or a delete takes,"
                                            + " without overwrite or a ttl of keep");
                }
                run.addImport(
                        key,
                        entry.operation(),
                        value,
                        ImportRoute.parseMode(mode),
                        context,
                        options);
            } else if (entry.operation() == ApiOperation.GET) {
                run.addRead(key, context, options, result -> result);
            } else {
                run.addWrite(key, entry.operation(), write, context, options);
            }
        }

        private KeyWrite parseMapUpdate(Key key, KeyEntry fields) {
            byte[] json = fields.updateJson();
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
            if (entry.fields().updateJson() != null || entry.fields().optional("id") != null) {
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
            if (value == null) {
                return KeyWrite.Store.DELETE;
            }
            BatchRoute.requireAllowedSize(value, route.maxValueBytes());
            return new KeyWrite.Store(value);
        }
    }
}

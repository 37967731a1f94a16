package coterie.http.keys;

import coterie.cluster.api.Coverage;
import coterie.cluster.api.Failure;
import coterie.cluster.api.KeyValueStore;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.RangeOutcome;
import coterie.cluster.api.RangeRequest;
import coterie.cluster.membership.ClusterView;
import coterie.console.UsageReport.Kind;
import coterie.console.UsageReport.Space;
import coterie.http.edge.AdmissionControl;
import coterie.http.edge.HttpExchange;
import coterie.http.edge.Offload;
import coterie.http.keys.body.ObjectDocument;
import coterie.http.protocol.Json;
import coterie.http.protocol.KeyPath;
import coterie.http.protocol.PercentEncoding;
import coterie.http.protocol.QueryParameters;
import coterie.http.protocol.RequestRejectedException;
import coterie.http.protocol.RequestTarget;
import coterie.http.usage.Use;
import coterie.node.admission.Work;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.scan.KeyRange;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles {@code GET /v1/kv/{bucket}}, the paged listing of a bucket's keys. It also lists strong
 * keys, and serves range reads of both.
 */
public final class ListRoute {

    private static final int DEFAULT_LIMIT = 1_000;
    private static final int DEFAULT_RANGE_LIMIT = 100;
    private static final int KEY_OVERHEAD_BYTES = 16;

    /** A listing asks every shard, however few keys it finds. */
    static final int LISTING_WORK = 8 * Work.REQUEST;

    private static final Set<String> PARAMETERS =
            Set.of("prefix", "after", "limit", "values", "from", "before", "partition", "reverse");
    private static final byte[] NO_PREFIX = {};

    /**
     * Range reads have their own media type, so that the schema of listings stays unchanged for
     * generated clients.
     */
    private static final String RANGE_TYPE = "application/vnd.coterie.range+json";

    private final KeyValueStore store;
    private final ClusterView cluster;
    private final AdmissionControl admission;
    private final int maxKeys;

    public ListRoute(
            KeyValueStore store, ClusterView cluster, AdmissionControl admission, int maxKeys) {
        this.admission = admission;
        this.maxKeys = maxKeys;
        this.store = store;
        this.cluster = cluster;
    }

    public void list(HttpExchange exchange, RequestTarget target) {
        String bucket = KeyPath.bucket(target.path());
        RequestHeaders options =
                RequestHeaders.read(exchange.headers(), RequestKind.LISTING, bucket, cluster);
        Use use = Use.of(Space.ORDINARY, bucket, Kind.SCAN);
        list(
                exchange,
                target,
                Objects.requireNonNullElse(options.applyTo(use, cluster), use),
                options,
                store::list,
                store::range);
    }

    /**
     * Responds with a page of a listing or of a range read.
     *
     * @param use names the bucket
     * @param options the N, the R, the kind of quorum and the timeout
     */
    public void list(
            HttpExchange exchange,
            RequestTarget target,
            Use use,
            RequestHeaders options,
            BiConsumer<ListRequest, Consumer<ListOutcome>> listKeys,
            BiConsumer<RangeRequest, Consumer<RangeOutcome>> readRange) {
        String bucket = use.bucket();
        QueryParameters parameters = target.parseAllowedParameters(PARAMETERS);
        KeyRange range = RangeQuery.parse(bucket, parameters, cluster.ring().partitioner());
        byte[] prefix = range == null ? NO_PREFIX : range.prefix();
        exchange.telemetry()
                .setUse(
                        Key.isWithinOneCollection(bucket, prefix)
                                ? use.withKey(Key.of(bucket, prefix))
                                : use);
        if (range == null) {
            ListRequest request = parseListRequest(parameters, bucket, options);
            addCoordinatorHeaders(exchange);
            ListRequest page = options.overlaps() ? request.overlapping() : request;
            admission.admit(
                    exchange,
                    options.timeoutNanos(),
                    null,
                    remainingNanos ->
                            listKeys.accept(
                                    page.withTimeout(remainingNanos),
                                    outcome -> respond(exchange, outcome)));
        } else {
            int limit = parameters.number("limit", 1, RangeRequest.MAX_LIMIT, DEFAULT_RANGE_LIMIT);
            RangeRequest request =
                    new RangeRequest(
                            range,
                            Math.min(maxKeys, limit),
                            RangeRequest.MAX_BYTES,
                            options.n(),
                            options.requiredReplicas(),
                            options.kind(),
                            options.timeoutNanos());
            admission.admit(
                    exchange,
                    options.timeoutNanos(),
                    null,
                    remainingNanos ->
                            readRange.accept(
                                    request.withTimeout(remainingNanos),
                                    page -> send(exchange, page)));
        }
    }

    private void addCoordinatorHeaders(HttpExchange exchange) {
        exchange.header(ReadResponseWriter.COORDINATOR, cluster.self().value())
                .header(ReadResponseWriter.EPOCH, cluster.ring().epoch().toString());
    }

    private void send(HttpExchange exchange, RangeOutcome outcome) {
        switch (outcome) {
            case RangeOutcome.Page page ->
                    Offload.render(
                            exchange,
                            page.entries().stream()
                                    .mapToLong(entry ->
                                            ObjectDocument.weightBytes(
                                                    entry.key(),
                                                    entry.ordinaryValue(),
                                                    entry.strongValue()))
                                    .sum(),
                            () -> ObjectDocument.toJson(page),
                            json -> {
                                addCoordinatorHeaders(exchange);
                                addCoverageHeader(exchange, page.coverage());
                                exchange.telemetry()
                                        .addWork((long) Work.KEY * page.entries().size());
                                exchange.end(200, RANGE_TYPE, json);
                            });
            case Failure failure -> respond(exchange, failure);
        }
    }

    /** The page that the query parameters select. */
    ListRequest parseListRequest(
            QueryParameters parameters, String bucket, RequestHeaders options) {
        return new ListRequest(
                bucket,
                parsePrefix(parameters),
                RangeQuery.parseBound(parameters, "after", bucket),
                Math.min(
                        maxKeys,
                        parameters.number("limit", 1, ListRequest.MAX_LIMIT, DEFAULT_LIMIT)),
                options.n(),
                options.requiredReplicas(),
                options.kind(),
                options.timeoutNanos());
    }

    static byte[] parsePrefix(QueryParameters parameters) {
        return Objects.requireNonNullElse(parseKeyParameter(parameters, "prefix"), NO_PREFIX);
    }

    static byte @Nullable [] parseKeyParameter(QueryParameters parameters, String name) {
        byte[] text = parameters.values().get(name);
        if (text == null) {
            return null;
        }
        byte[] key = PercentEncoding.decodeText(text, "query parameter " + name);
        if (key.length > Key.MAX_KEY_BYTES) {
            throw RequestRejectedException.badRequest(
                    "query parameter "
                            + name
                            + " has "
                            + key.length
                            + " bytes, but keys have at most "
                            + Key.MAX_KEY_BYTES);
        }
        return key;
    }

    /** Any thread may call it. */
    private static void respond(HttpExchange exchange, ListOutcome outcome) {
        switch (outcome) {
            case ListOutcome.Listed listed ->
                    Offload.render(
                            exchange,
                            listed.keys().stream()
                                    .mapToLong(key -> KEY_OVERHEAD_BYTES + key.length)
                                    .sum(),
                            listed.heapBytes(),
                            () -> toJson(listed),
                            json -> {
                                addCoverageHeader(exchange, listed.coverage());
                                exchange.telemetry().addWork(LISTING_WORK + listed.keys().size());
                                exchange.end(200, HttpExchange.JSON_TYPE, json);
                            });
            case Failure failure ->
                    exchange.runOnEventLoop(
                            () -> exchange.sendProblem(FailureMapper.problem(failure, false)));
        }
    }

    private static byte[] toJson(ListOutcome.Listed listed) {
        Map<String, Object> document = new LinkedHashMap<>();
        document.put("keys", listed.keys().stream().map(PercentEncoding::encode).toList());
        describePage(document, listed);
        return Json.bytes(document);
    }

    static void describePage(Map<String, Object> document, ListOutcome.Listed listed) {
        byte[] next = listed.next();
        if (next != null) {
            document.put("next", PercentEncoding.encode(next));
        }
        addCoverageFields(document, listed.coverage());
    }

    static void addCoverageHeader(HttpExchange exchange, Coverage coverage) {
        if (coverage.isPartial()) {
            exchange.header(RequestHeaders.PARTIAL, "true");
        }
    }

    static void addCoverageFields(Map<String, Object> document, Coverage coverage) {
        if (coverage.isPartial()) {
            document.put("partial", true);
        }
        if (!coverage.missingReplicas().isEmpty()) {
            document.put(
                    "missingReplicas",
                    coverage.missingReplicas().stream().map(NodeId::value).toList());
        }
        if (!coverage.missingRegions().isEmpty()) {
            document.put("missingRegions", coverage.missingRegions());
        }
    }
}

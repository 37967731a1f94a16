package coterie.http.keys;

import coterie.http.edge.HttpExchange;
import coterie.http.edge.KeyPath;
import coterie.http.edge.Numbers;
import coterie.http.edge.PercentEncoding;
import coterie.http.edge.RequestRejectedException;
import coterie.http.edge.RequestTarget;
import coterie.replication.api.Failure;
import coterie.replication.api.KeyValueStore;
import coterie.replication.api.ListOutcome;
import coterie.replication.api.ListRequest;
import coterie.replication.api.ReplicaCount;
import coterie.replication.cluster.ClusterView;
import coterie.ring.Key;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles {@code GET /v1/kv/{bucket}}, the paged listing of a bucket's keys. It also lists strong
 * keys.
 */
public final class ListRoute {

    private static final int DEFAULT_LIMIT = 1_000;
    private static final Set<String> PARAMETERS = Set.of("prefix", "after", "limit");
    private static final byte[] NO_PREFIX = {};

    private final KeyValueStore store;
    private final ClusterView cluster;
    private final int maxKeys;

    public ListRoute(KeyValueStore store, ClusterView cluster, int maxKeys) {
        this.maxKeys = maxKeys;
        this.store = store;
        this.cluster = cluster;
    }

    public void list(HttpExchange exchange, RequestTarget target) {
        String bucket = KeyPath.bucket(target.path());
        RequestHeaders asked =
                RequestHeaders.read(
                        exchange.headers(),
                        RequestKind.LISTING,
                        cluster.agreed().bucket(bucket),
                        cluster.claimants());
        list(exchange, target, bucket, asked.count(), asked.timeoutNanos(), store::list);
    }

    /**
     * Answers with a page of keys.
     *
     * @param r how many replicas must have their say, or null where that is not for the client
     * @param keys tells which there are
     */
    public void list(
            HttpExchange exchange,
            RequestTarget target,
            String bucket,
            @Nullable ReplicaCount r,
            long timeoutNanos,
            BiConsumer<ListRequest, Consumer<ListOutcome>> keys) {
        ListRequest request = request(target.parameters(PARAMETERS), bucket, r, timeoutNanos);
        exchange.header(ReadResponseWriter.COORDINATOR, cluster.self().value())
                .header(ReadResponseWriter.EPOCH, cluster.ring().epoch().toString());
        keys.accept(request, outcome -> exchange.onLoop(() -> answer(exchange, outcome)));
    }

    /** The page that the query parameters select. */
    ListRequest request(
            Map<String, byte[]> parameters,
            String bucket,
            @Nullable ReplicaCount r,
            long timeoutNanos) {
        byte[] prefix = key(parameters, "prefix");
        return new ListRequest(
                bucket,
                prefix == null ? NO_PREFIX : prefix,
                key(parameters, "after"),
                Math.min(maxKeys, limit(parameters.get("limit"))),
                r,
                timeoutNanos);
    }

    static byte @Nullable [] key(Map<String, byte[]> parameters, String name) {
        byte[] text = parameters.get(name);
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

    private static int limit(byte @Nullable [] text) {
        if (text == null) {
            return DEFAULT_LIMIT;
        }
        String given = new String(text, StandardCharsets.UTF_8);
        int limit = Numbers.positive(given);
        if (limit < 1 || limit > ListRequest.MAX_LIMIT) {
            throw RequestRejectedException.badRequest(
                    "query parameter limit is '"
                            + given
                            + "', but must be a number from 1 to "
                            + ListRequest.MAX_LIMIT);
        }
        return limit;
    }

    private static void answer(HttpExchange exchange, ListOutcome outcome) {
        switch (outcome) {
            case ListOutcome.Listed listed -> {
                Map<String, Object> document = new LinkedHashMap<>();
                document.put("keys", listed.keys().stream().map(PercentEncoding::encode).toList());
                byte[] next = listed.next();
                if (next != null) {
                    document.put("next", PercentEncoding.encode(next));
                }
                exchange.json(200, document);
            }
            case Failure failure -> exchange.problem(FailureMapper.problem(failure, false));
        }
    }
}

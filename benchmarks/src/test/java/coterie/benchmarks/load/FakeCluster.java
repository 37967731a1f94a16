package coterie.benchmarks.load;

import coterie.ring.Key;
import coterie.ring.Partitioner;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/**
 * Two fake nodes that share one map, and implement the part of the HTTP API that the load generator
 * uses. They own alternate partitions. Tests can inject faults.
 */
public final class FakeCluster implements AutoCloseable {
    static final int PARTITIONS = 4;
    private static final int NODES = 2;

    /** A way to fail the next read or write. */
    public enum Fault {
        ERROR_RESPONSE,
        DISCONNECT,
        NO_RESPONSE,
        MALFORMED_RESPONSE
    }

    /** A read or write that a node served. */
    public record RecordedRequest(int node, String key, String context, String w) {}

    private record StoredValue(int version, Buffer value) {}

    private final Vertx vertx = Vertx.vertx();
    private final List<HttpServer> nodes = new ArrayList<>();
    private final Map<String, StoredValue> values = new ConcurrentHashMap<>();
    private final Queue<Fault> faults = new ConcurrentLinkedQueue<>();
    private final Queue<RecordedRequest> writes = new ConcurrentLinkedQueue<>();
    private final Queue<RecordedRequest> reads = new ConcurrentLinkedQueue<>();
    private final AtomicInteger versions = new AtomicInteger();

    /** Starts both nodes. */
    public FakeCluster() {
        for (int node = 0; node < NODES; node++) {
            int self = node;
            nodes.add(
                    vertx.createHttpServer()
                            .requestHandler(request -> handle(self, request))
                            .listen(0, "127.0.0.1")
                            .await());
        }
    }

    public String url(int node) {
        return "http://127.0.0.1:" + nodes.get(node).actualPort();
    }

    public void injectFault(Fault fault) {
        faults.add(fault);
    }

    public List<RecordedRequest> writes() {
        return List.copyOf(writes);
    }

    public List<RecordedRequest> reads() {
        return List.copyOf(reads);
    }

    public int keyCount() {
        return values.size();
    }

    public static int ownerOf(String key) {
        byte[] bytes = key.getBytes(StandardCharsets.US_ASCII);
        return new Partitioner(PARTITIONS).of(Key.of("bench", bytes)).value() % NODES;
    }

    private void handle(int node, HttpServerRequest request) {
        String path = request.path();
        switch (path) {
            case "/v1/node" ->
                    request.response()
                            .end(
                                    new JsonObject()
                                            .put("pid", ProcessHandle.current().pid())
                                            .encode());
            case "/v1/cluster" -> request.response().end(members().encode());
            case "/v1/cluster/ring" -> request.response().end(ring().encode());
            default -> request.body().onSuccess(body -> handleKeyRequest(node, request, body));
        }
    }

    private void handleKeyRequest(int node, HttpServerRequest request, Buffer body) {
        Fault fault = faults.poll();
        if (fault != null) {
            applyFault(request, fault);
            return;
        }
        String key = request.path().substring("/v1/kv/bench/".length());
        if (request.method().equals(HttpMethod.PUT)) {
            StoredValue stored = new StoredValue(versions.incrementAndGet(), body);
            writes.add(recordOf(node, key, request));
            values.put(key, stored);
            responseWithContext(request, stored).setStatusCode(204).end();
            return;
        }
        reads.add(recordOf(node, key, request));
        StoredValue stored = values.get(key);
        if (stored == null) {
            sendProblem(request, 404, "not-found");
        } else {
            responseWithContext(request, stored).end(stored.value());
        }
    }

    private static RecordedRequest recordOf(int node, String key, HttpServerRequest request) {
        return new RecordedRequest(
                node,
                key,
                request.headers().get("Coterie-Context"),
                request.headers().get("Coterie-W"));
    }

    private static HttpServerResponse responseWithContext(
            HttpServerRequest request, StoredValue stored) {
        return request.response().putHeader("Coterie-Context", "v" + stored.version());
    }

    private static void applyFault(HttpServerRequest request, Fault fault) {
        switch (fault) {
            case ERROR_RESPONSE -> sendProblem(request, 503, "quorum-not-met");
            case DISCONNECT -> request.connection().close();
            case MALFORMED_RESPONSE -> request.response().putHeader("Content-Length", "some").end();
            case NO_RESPONSE -> {}
        }
    }

    private static void sendProblem(HttpServerRequest request, int status, String code) {
        request.response()
                .setStatusCode(status)
                .end(new JsonObject().put("type", "urn:coterie:problem:" + code).encode());
    }

    private JsonObject members() {
        List<JsonObject> members =
                IntStream.range(0, NODES)
                        .mapToObj(node ->
                                new JsonObject()
                                        .put("id", "n" + node)
                                        .put("http", "127.0.0.1:" + nodes.get(node).actualPort()))
                        .toList();
        return new JsonObject().put("members", new JsonArray(members));
    }

    private static JsonObject ring() {
        List<JsonObject> partitions =
                IntStream.range(0, PARTITIONS)
                        .mapToObj(partition ->
                                new JsonObject()
                                        .put("id", partition)
                                        .put(
                                                "preferenceList",
                                                new JsonArray()
                                                        .add("n" + partition % NODES)
                                                        .add("n" + (partition + 1) % NODES)))
                        .toList();
        return new JsonObject().put("n", 1).put("partitions", new JsonArray(partitions));
    }

    @Override
    public void close() {
        vertx.close().await();
    }
}

package coterie.cli.endtoend.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ApiClient.ApiResponse;
import coterie.cli.api.DynamoClient;
import coterie.cli.api.ProblemException;
import coterie.cli.api.ResponseJson;
import coterie.cli.api.UnreachableException;
import coterie.cli.testkit.TestTables;
import coterie.ring.await.Await;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import javax.net.ssl.SSLContext;

/**
 * Every kind of request, side by side. Most keys are new, and are then deleted or expire, so the
 * live data keeps its size while anything that a node remembers for each key grows.
 */
final class MixedWorkload {

    private static final int BACKUPS = 4;
    private static final int BATCHES = 4;
    private static final int BATCH_KEYS = 50;
    private static final int VALUE_BYTES = 200;

    /** About what one unit of work writes. */
    static final long BYTES_PER_UNIT = BATCHES * BATCH_KEYS * VALUE_BYTES;

    private interface Step {
        void run(ApiClient node, String id) throws Exception;
    }

    /**
     * @param times how often it runs in one unit of work
     */
    private record Kind(String name, int times, Step step) {}

    private final List<Kind> kinds =
            List.of(
                    new Kind("ordinary keys", 2, MixedWorkload::ordinaryKeys),
                    new Kind("maps", 2, MixedWorkload::maps),
                    new Kind("batches", BATCHES, MixedWorkload::batches),
                    new Kind("listings", 2, MixedWorkload::listings),
                    new Kind("strong keys", 2, MixedWorkload::strongKeys),
                    new Kind("transactions", 2, MixedWorkload::transactions),
                    new Kind("locks", 2, MixedWorkload::locks),
                    new Kind("tables", 2, MixedWorkload::tables),
                    new Kind("feeds and watches", 2, MixedWorkload::feedsAndWatches),
                    new Kind("connections", 1, (_, id) -> connections(id)),
                    new Kind("monitoring", 1, MixedWorkload::monitoring),
                    new Kind("maintenance", 1, (_, _) -> maintenance()));

    private final List<ApiClient> nodes;
    private final URI firstUrl;
    private final SSLContext tls;
    private final String token;

    /**
     * @param urls the nodes that take turns; the first also gets the connections and maintenance
     */
    MixedWorkload(List<String> urls, SSLContext tls, String token) throws Exception {
        this.firstUrl = URI.create(urls.getFirst());
        this.tls = tls;
        this.token = token;
        this.nodes =
                urls.stream()
                        .map(url -> ApiClient.builder(url).tls(tls).token(token).build())
                        .map(ApiClient::new)
                        .toList();
        repeatUntilSuccess(
                "the setup",
                nodes.getFirst(),
                (node, _) -> {
                    send(node, "PUT /v1/buckets/fed", "{'changes':'1h'}");
                    // With one replica, a node forwards most writes.
                    send(node, "PUT /v1/buckets/single", "{'n':1}");
                    if (!new DynamoClient(node).tableNames().contains("items")) {
                        TestTables.create(node, "items", 0);
                    }
                });
    }

    ApiClient firstNode() {
        return nodes.getFirst();
    }

    void run(int units) throws Exception {
        List<Callable<Void>> tasks = new ArrayList<>();
        for (Kind kind : kinds) {
            tasks.add(() -> {
                for (int i = 0; i < units * kind.times(); i++) {
                    repeatUntilSuccess(kind.name(), nodes.get(i % nodes.size()), kind.step());
                }
                return null;
            });
        }
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            for (Future<Void> task : threads.invokeAll(tasks)) {
                task.get();
            }
        }
    }

    /** A busy machine can make any request fail. */
    private static void repeatUntilSuccess(String name, ApiClient node, Step step)
            throws Exception {
        Await.until(
                name + " succeed",
                () -> {
                    try {
                        step.run(node, UUID.randomUUID().toString());
                        return true;
                    } catch (ProblemException | UnreachableException | IOException e) {
                        System.out.println(name + ": " + e);
                        return false;
                    }
                });
    }

    /**
     * @param body has single quotes for double ones
     * @param headers names and values
     */
    private static ApiResponse send(ApiClient node, String line, String body, String... headers) {
        Map<String, String> byName = new HashMap<>();
        for (int i = 0; i < headers.length; i += 2) {
            byName.put(headers[i], headers[i + 1]);
        }
        String[] words = line.split(" ", 2);
        return node.request(words[0], words[1], byName, body.replace('\'', '"').getBytes(UTF_8))
                .requireSuccess();
    }

    private static void ordinaryKeys(ApiClient node, String id) {
        String path = "/v1/kv/plain/" + id;
        String attempt = id.replace("-", "").substring(16);
        send(node, "PUT " + path, "a", "Coterie-TTL", "1m", "Coterie-Attempt", attempt + ".1");
        send(node, "PUT " + path, "a", "Coterie-TTL", "1m", "Coterie-Attempt", attempt + ".2");
        send(node, "PUT " + path, "b", "Coterie-TTL", "1m", "Coterie-Consistency", "session");
        String context = Objects.requireNonNull(send(node, "GET " + path, "").context());
        send(node, "DELETE " + path, "", "Coterie-Context", context, "Coterie-Explain", "true");
        node.get(path).requireSuccessOrNotFound();
        send(node, "PUT /v1/kv/single/" + id, "a", "Coterie-TTL", "1s");
    }

    private static void maps(ApiClient node, String id) {
        String path = "/v1/kv/maps/" + id;
        send(node, "POST " + path, "{'increment':{'n':1}}", "Coterie-Request-Id", id);
        send(node, "POST " + path, "{'add':{'s':['a','b']}}", "Coterie-TTL", "1m");
        send(node, "POST " + path, "{'remove':{'s':['a']}}");
        send(node, "DELETE " + path, "");
        send(node, "POST /v1/kv/maps/total", "{'increment':{'n':1}}");
    }

    /** Most of the keys and bytes. */
    private static void batches(ApiClient node, String id) {
        byte[] value = new byte[VALUE_BYTES];
        RandomGenerator.getDefault().nextBytes(value);
        String text = Base64.getEncoder().encodeToString(value);
        send(
                node,
                "POST /v1/batch",
                IntStream.range(0, BATCH_KEYS)
                        .mapToObj(i ->
                                "{'op':'put','bucket':'bulk@','key':'%s/%s','ttl':'1s','base64':'%s'}"
                                        .formatted(id, i, text))
                        .collect(joining(",", "{'requests':[", "]}")),
                "Content-Type",
                "application/json");
    }

    private static void listings(ApiClient node, String id) {
        send(node, "PUT /v1/kv/lists@/queue/" + id, "a");
        send(node, "GET /v1/kv/lists@?values=true&prefix=queue/", "");
        send(node, "GET /v1/kv/bulk@?limit=20", "");
        send(node, "GET /v1/strong/strong?limit=20", "");
        send(node, "DELETE /v1/kv/lists@?prefix=queue/", "");
    }

    private static void strongKeys(ApiClient node, String id) {
        String path = "/v1/strong/strong/" + id;
        send(node, "PUT " + path, "a", "If-None-Match", "*", "Coterie-Request-Id", id);
        String version = Objects.requireNonNull(send(node, "GET " + path, "").etag());
        send(node, "DELETE " + path, "", "If-Match", version);
        send(node, "PUT " + path + "-expires", "a", "Coterie-TTL", "1s");
    }

    private static void transactions(ApiClient node, String id) {
        String keys = "{'keys':[{'bucket':'bank','key':'total'%s},{'bucket':'bank','key':'%s'%s}]}";
        send(
                node,
                "PUT /v1/transactions/" + id,
                keys.formatted(",'json':1", id, ",'json':1,'ttl':'1s'"));
        send(node, "POST /v1/snapshot", keys.formatted("", id, ""));
    }

    /** A lock keeps its record for two days, so the name does not change. */
    private static void locks(ApiClient node, String id) {
        ApiResponse lock = send(node, "POST /v1/locks/job", "{'owner':'" + id + "','wait':'5s'}");
        long fencingToken = ResponseJson.parse(lock.body()).required("token").asLong();
        send(node, "PUT /v1/locks/job", "{'token':" + fencingToken + "}");
        send(node, "PUT /v1/strong/strong/fenced", id, "Coterie-Fence", "job=" + fencingToken);
        send(node, "DELETE /v1/locks/job?token=" + fencingToken, "");
    }

    private static void tables(ApiClient node, String id) {
        DynamoClient tables = new DynamoClient(node);
        String key = "'p':{'N':'" + id.hashCode() + "'}";
        String index = "'IndexName':'by-g','KeyConditionExpression':'g = :g'";
        for (List<String> call :
                List.of(
                        List.of("PutItem", "'Item':{" + key + ",'g':{'S':'" + id + "'}}"),
                        List.of("Query", index + ",'ExpressionAttributeValues':{':g':{'S':'a'}}"),
                        List.of("Scan", "'Limit':5"),
                        List.of("DeleteItem", "'Key':{" + key + "}"))) {
            String json = "{'TableName':'items'," + call.getLast() + "}";
            tables.call(call.getFirst(), json.replace('\'', '"'));
        }
    }

    /** A feed keeps tombstones for at least an hour, so its key does not change. */
    private static void feedsAndWatches(ApiClient node, String id) {
        String cursor = node.getJson("/v1/changes/fed?since=now").required("cursor").asString();
        send(node, "PUT /v1/kv/fed/key", id, "Coterie-Overwrite", "true");
        send(node, "GET /v1/changes/fed?wait=1s&since=" + cursor, "");
        node.get("/v1/kv/plain/" + id + "?wait=10ms").requireSuccessOrNotFound();
        node.get("/v1/strong/strong/" + id + "?wait=10ms").requireSuccessOrNotFound();
    }

    /** Connections that end in every state. */
    private void connections(String id) throws IOException, InterruptedException {
        String headers = " HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer " + token + "\r\n";
        sendAndClose("GET /v1/kv/plain/" + id + "?wait=50s" + headers + "\r\n", false);
        sendAndClose("GET /v1/changes/fed" + headers + "Accept: text/event-stream\r\n\r\n", true);
        sendAndClose("PUT /v1/kv/plain/" + id + headers + "Content-Length: 9\r\n\r\nhalf", false);
        sendAndClose("GET /v1/node" + headers.replace(token, id) + "\r\n", false);
        new Socket(InetAddress.getLoopbackAddress(), firstUrl.getPort()).close();
        try (HttpClient http2 = HttpClient.newBuilder().sslContext(tls).build()) {
            http2.send(
                    HttpRequest.newBuilder(firstUrl.resolve("/health/ready")).build(),
                    HttpResponse.BodyHandlers.discarding());
        }
    }

    private void sendAndClose(String request, boolean awaitsResponse) throws IOException {
        try (Socket socket =
                tls.getSocketFactory().createSocket(firstUrl.getHost(), firstUrl.getPort())) {
            socket.setSoTimeout(Await.LIMIT_MILLIS);
            socket.getOutputStream().write(request.getBytes(UTF_8));
            if (awaitsResponse && socket.getInputStream().read() < 0) {
                throw new IOException("no response");
            }
        }
    }

    private static void monitoring(ApiClient node, String id) {
        for (String path :
                List.of("/metrics", "/v1/cluster/safety", "/v1/cluster/storage", "/v1/buckets")) {
            send(node, "GET " + path, "", "X-Request-Id", id);
        }
    }

    private void maintenance() throws IOException {
        ApiClient node = firstNode();
        // A backup flushes and a scrub reads, so that commits end while a reader uses them.
        AtomicBoolean isBackingUp = new AtomicBoolean(true);
        Thread scrubs =
                Thread.startVirtualThread(() -> {
                    while (isBackingUp.get()) {
                        send(node, "POST /v1/node/scrub", "");
                    }
                });
        try {
            for (int i = 0; i < BACKUPS; i++) {
                try (InputStream backup = node.download("/v1/node/backup", Map.of()).stream()) {
                    backup.transferTo(OutputStream.nullOutputStream());
                }
            }
        } finally {
            isBackingUp.set(false);
            Await.until("the scrubs end", () -> !scrubs.isAlive());
        }
        send(node, "POST /v1/node/compaction", "");
        Await.until(
                "the compaction ends",
                () -> !node.getJson("/v1/node/compaction").required("running").asBoolean());
    }
}

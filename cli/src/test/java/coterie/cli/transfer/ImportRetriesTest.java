package coterie.cli.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import coterie.cli.api.ApiClient;
import coterie.cli.api.ApiClient.ApiResponse;
import coterie.cli.api.KeySpacePath;
import coterie.cli.api.Retries;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.cli.transfer.lines.ImportTarget;
import coterie.cli.transfer.lines.ImportedLine;
import coterie.cluster.environment.Backoff;
import coterie.config.SettingSources;
import coterie.http.keys.body.MapDocument;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests imports through a proxy that rejects, loses and delays requests. */
@Tag("ci")
class ImportRetriesTest {

    private static final int PLAIN_KEYS = 200;

    @TempDir private static Path directory;
    private static EmbeddedCluster cluster;
    private static ApiClient node;

    private final HttpServer proxy =
            HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    private final String url = "http://127.0.0.1:" + proxy.getAddress().getPort();
    private final Queue<Request> delayed = new ConcurrentLinkedQueue<>();

    enum Fault {
        OVERLOAD,
        RESPONSE_LOST,
        CONNECTION_BROKEN,
        REQUEST_DELAYED,
        /** Each write of a batch fails by itself, and reaches the node later. */
        ITEMS_DELAYED
    }

    private record Request(String method, String target, Map<String, String> headers, String body) {

        boolean isWrite() {
            return !method.equals("GET") && !body.contains("\"op\":\"get\"");
        }

        boolean isBatch() {
            return target.equals(ApiClient.BATCH_TARGET);
        }

        ApiResponse forward() {
            return node.request(method, target, headers, body.getBytes(UTF_8));
        }
    }

    ImportRetriesTest() throws IOException {}

    @BeforeAll
    static void startCluster() throws Exception {
        cluster = new EmbeddedCluster(directory.resolve("cluster"), 1, new SettingSources());
        node = cluster.awaitClusterId().api(0);
        // The first request enables strong keys, which retries without pauses would not outlast.
        cluster.run(0, "put", "--strong", "first", "k", "v").assertSuccess();
    }

    @AfterAll
    static void stopCluster() {
        cluster.close();
    }

    @AfterEach
    void stopProxy() {
        proxy.stop(0);
    }

    /** A response with status 0 breaks the connection. */
    private void startProxy(Function<Request, ApiResponse> handler) {
        proxy.createContext("/", exchange -> respond(exchange, handler.apply(read(exchange))));
        proxy.start();
    }

    private static Request read(HttpExchange exchange) throws IOException {
        Map<String, String> headers = new HashMap<>();
        exchange.getRequestHeaders().forEach((name, all) -> headers.put(name, all.getFirst()));
        headers.keySet().removeIf(name -> !name.matches("(?i)coterie-.*|accept|content-type"));
        return new Request(
                exchange.getRequestMethod(),
                exchange.getRequestURI().toString(),
                headers,
                new String(exchange.getRequestBody().readAllBytes(), UTF_8));
    }

    private static void respond(HttpExchange exchange, ApiResponse response) throws IOException {
        try (exchange) {
            if (response.status() != 0) {
                for (String name : List.of("Coterie-Context", "Content-Type", "ETag")) {
                    if (response.header(name) != null) {
                        exchange.getResponseHeaders().set(name, response.header(name));
                    }
                }
                int length = response.body().length;
                exchange.getResponseHeaders().set("Coterie-Cluster", "c");
                exchange.sendResponseHeaders(response.status(), length == 0 ? -1 : length);
                exchange.getResponseBody().write(response.body());
            }
        }
    }

    private static ApiResponse response(int status, String body) {
        return new ApiResponse(status, body.getBytes(UTF_8), _ -> null);
    }

    private ApiResponse inject(Fault fault, Request request) {
        return switch (fault) {
            case OVERLOAD -> response(429, "");
            case RESPONSE_LOST, CONNECTION_BROKEN -> {
                var _ = request.forward();
                yield response(fault == Fault.RESPONSE_LOST ? 503 : 0, "");
            }
            case REQUEST_DELAYED, ITEMS_DELAYED -> {
                delayed.add(request);
                int items = (int) request.body().lines().count();
                yield fault == Fault.ITEMS_DELAYED && request.isBatch()
                        ? response(200, "{\"status\":503,\"problem\":{}}\n".repeat(items))
                        : response(503, "");
            }
        };
    }

    private static String plainLines(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> "{\"key\":\"" + i + "\",\"siblings\":[{\"json\":1}]}\n")
                .collect(Collectors.joining());
    }

    private int importWithoutPauses(String bucket, String lines) throws IOException {
        ApiClient api =
                new ApiClient(ApiClient.builder(url).build())
                        .withRetries(new Retries(new Backoff(1, 1)));
        // Until a node has responded, a broken connection counts as a wrong URL.
        var _ = api.caller();
        return new ImportCommand()
                .importFrom(
                        new ByteArrayInputStream(lines.getBytes(UTF_8)),
                        new ImportTarget(api, KeySpacePath.ORDINARY, bucket, Map.of(), false));
    }

    @Test
    void theCommandWaitsOutOverloadAndCountsEachRecordOnce() throws IOException {
        AtomicInteger writes = new AtomicInteger();
        startProxy(request ->
                request.isWrite() && writes.getAndIncrement() == 0
                        ? response(429, "")
                        : request.forward());
        Path file = Files.writeString(directory.resolve("lines"), plainLines(1));

        assertThat(CliResult.run("import", "busy", file.toString(), "--url", url).err())
                .startsWith("retrying after http-429")
                .endsWith("\nimported 1: 1 stored, 0 unchanged\n");
    }

    @ParameterizedTest
    @EnumSource
    void aResentWriteTakesEffectOnce(Fault fault) throws IOException {
        Map<String, Integer> attempts = new ConcurrentHashMap<>();
        startProxy(request ->
                switch (request.isWrite()
                        ? attempts.merge(request.target() + request.body(), 1, Integer::sum)
                        : 0) {
                    case 1 -> inject(fault, request);
                    case 2 -> response(429, "");
                    default -> request.forward();
                });
        String bucket = fault.name();
        String others =
"""
{"key":"two","siblings":[{"json":1},{"json":2}]}
{"key":"map","siblings":[{"contentType":"%s","json":{"counters":{"n":5}}}]}
{"key":"strong","version":"1","siblings":[{"json":1}]}
"""
                        .formatted(MapDocument.CONTENT_TYPE);

        assertThat(importWithoutPauses(bucket, plainLines(PLAIN_KEYS) + others)).isZero();
        cluster.run(0, "put", "--strong", bucket, "strong", "newer").assertSuccess();
        delayed.forEach(Request::forward);

        assertThat(attempts.keySet()).anyMatch(key -> key.startsWith(ApiClient.BATCH_TARGET));
        assertThat(cluster.run(0, "export", bucket).assertSuccess().lines())
                .hasSize(PLAIN_KEYS + 3)
                .allSatisfy(line ->
                        assertThat(ImportedLine.read(line.getBytes(UTF_8), 1).siblings())
                                .as(line)
                                .hasSize(line.contains("\"two\"") ? 2 : 1));
        assertThat(cluster.run(0, "get", bucket, "map").out()).contains("{\"n\":5}");
        assertThat(cluster.run(0, "get", "--strong", bucket, "strong").out()).isEqualTo("newer");
    }

    /** The command's last request reaches the node, and then nothing else does. */
    @Test
    void anImportThatEndsAfterItsFirstWriteLeavesAValue() throws IOException {
        cluster.run(0, "put", "typed", "k", "plain").assertSuccess();
        AtomicInteger writes = new AtomicInteger();
        startProxy(request ->
                request.isWrite() && writes.getAndIncrement() > 0
                        ? response(503, "")
                        : request.forward());
        String line =
                "{\"key\":\"k\",\"siblings\":[{\"contentType\":\"%s\",\"json\":{\"flags\":[\"f\"]}}]}\n"
                        .formatted(MapDocument.CONTENT_TYPE);

        var _ = catchThrowable(() -> importWithoutPauses("typed", line));

        assertThat(cluster.run(0, "get", "typed", "k").out()).contains("{\"flags\":[\"f\"]}");
    }

    @ParameterizedTest
    @EnumSource(names = {"OVERLOAD", "CONNECTION_BROKEN", "REQUEST_DELAYED"})
    void aClusterThatStaysDownEndsTheImportWhichCanBeResumed(Fault fault) throws IOException {
        AtomicInteger failures = new AtomicInteger();
        startProxy(request ->
                request.isWrite() && failures.incrementAndGet() <= Retries.MAX_ATTEMPTS
                        ? inject(fault, request)
                        : request.forward());

        assertThatThrownBy(() -> importWithoutPauses("down" + fault, plainLines(1)))
                .hasMessageEndingWith("(line 1)\nRun the command again to resume.");
        assertThat(failures).hasValue(Retries.MAX_ATTEMPTS);
        assertThat(importWithoutPauses("down" + fault, plainLines(1))).isZero();
        assertThat(node.get("/v1/kv/down" + fault + "/0").status()).isEqualTo(200);
    }
}

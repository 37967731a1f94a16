package coterie.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the client's connection limits, retries and lock renewal against mock nodes that stall or
 * fail.
 */
class ClientDispatchTest {

    private static final Request READ = Request.of("GET", "/x");
    private static final String OVERLOADED =
            "{'status':429,'problem':{'type':'urn:coterie:problem:overloaded'}}\n";
    private static final String UNKNOWN =
            "{'status':503,'problem':{'type':'urn:coterie:problem:quorum-not-met','outcome':'unknown'}}\n";
    private static final String WRITTEN = "{'status':204,'context':'c'}\n";

    private final List<HttpServer> nodes = new ArrayList<>();
    private final Semaphore responsePermits = new Semaphore(0);
    private final ExecutorService handlers = Executors.newCachedThreadPool();

    @AfterEach
    void stop() {
        responsePermits.release(10_000);
        nodes.forEach(node -> node.stop(0));
        handlers.shutdown();
    }

    private String startMockNode(HttpHandler handler) throws IOException {
        HttpServer node =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        node.setExecutor(handlers);
        node.createContext("/", handler);
        node.start();
        nodes.add(node);
        return "http://127.0.0.1:" + node.getAddress().getPort();
    }

    private static void respond(HttpExchange exchange, int status, String body) throws IOException {
        byte[] bytes = body.replace('\'', '"').getBytes(UTF_8);
        exchange.getRequestBody().readAllBytes();
        exchange.getResponseHeaders().set("Coterie-Cluster", "c");
        exchange.sendResponseHeaders(status, bytes.length == 0 ? -1 : bytes.length);
        exchange.getResponseBody().write(bytes);
        exchange.close();
    }

    @Test
    void manyRequestsShareFewConnections() throws IOException {
        Set<Integer> ports = ConcurrentHashMap.newKeySet();
        String url =
                startMockNode(exchange -> {
                    ports.add(exchange.getRemoteAddress().getPort());
                    respond(exchange, 204, "");
                });
        try (Coterie client = Coterie.builder(url).maxConnections(3).build()) {
            Stream.generate(() -> client.send(READ))
                    .limit(200)
                    .toList()
                    .forEach(CompletableFuture::join);
        }
        // The bound is loose, because a connection returns to the pool shortly after its response,
        // so a few extra ones may be opened.
        assertThat(ports).hasSizeLessThan(20);
    }

    @Test
    void aFrozenNodeOccupiesOnlyItsShareOfTheConnections() throws IOException {
        Semaphore heldOrDone = new Semaphore(0);
        AtomicInteger held = new AtomicInteger();
        String frozen =
                startMockNode(exchange -> {
                    held.incrementAndGet();
                    heldOrDone.release();
                    responsePermits.acquireUninterruptibly();
                });
        String healthy = startMockNode(exchange -> respond(exchange, 204, ""));
        try (Coterie client =
                Coterie.builder(frozen, healthy)
                        .plainRotation()
                        .maxConnections(4)
                        .timeout(Duration.ofMinutes(5))
                        .build()) {
            for (int i = 0; i < 40; i++) {
                var _ = client.send(READ).thenRun(heldOrDone::release);
            }
            for (int i = 0; i < 40 && held.get() < 4; i++) {
                heldOrDone.acquireUninterruptibly();
            }
            // Its share is two, but two threads may select it at the same time.
            assertThat(held).hasValueBetween(1, 3);
        }
    }

    @Test
    void aCallbackMayWaitForAnotherRequest() throws IOException {
        try (Coterie client =
                Coterie.builder(startMockNode(exchange -> respond(exchange, 204, "")))
                        .maxConnections(1)
                        .build()) {
            assertThat(
                            Stream.generate(() ->
                                            client.send(READ)
                                                    .thenApply(first ->
                                                            client.send(READ).join().status()))
                                    .limit(40)
                                    .toList())
                    .allMatch(status -> status.join() == 204);
        }
    }

    @Test
    void nodeIsNotRetriedBeforeItsRetryAfterElapses() throws IOException {
        List<Long> arrivals = new CopyOnWriteArrayList<>();
        String url =
                startMockNode(exchange -> {
                    arrivals.add(System.nanoTime());
                    exchange.getResponseHeaders()
                            .set("Retry-After", arrivals.size() == 1 ? "1" : "3600");
                    respond(exchange, 429, "{}");
                });
        try (Coterie client = Coterie.of(url)) {
            assertThat(client.send(READ).join().status()).isEqualTo(429);
        }
        assertThat(arrivals).hasSize(2);
        assertThat(Duration.ofNanos(arrivals.get(1) - arrivals.get(0)))
                .isGreaterThan(Duration.ofSeconds(1));
    }

    @Test
    void closedClientCompletesAcceptedRequestsAndRejectsNewOnes() throws IOException {
        Coterie client =
                Coterie.builder(
                                startMockNode(exchange -> {
                                    responsePermits.acquireUninterruptibly();
                                    respond(exchange, 204, "");
                                }))
                        .maxConnections(1)
                        .build();
        List<CompletableFuture<Response>> accepted = List.of(client.send(READ), client.send(READ));

        client.close();
        responsePermits.release(2);

        assertThat(accepted).allMatch(response -> response.join().status() == 204);
        assertThatThrownBy(() -> client.blocking().strongBucket("b", Codec.TEXT).put("k", "v"))
                .isInstanceOfSatisfying(
                        CoterieException.class,
                        e -> {
                            assertThat(e.code()).isEqualTo("closed");
                            assertThat(e.mayHaveApplied()).isFalse();
                        });
    }

    @Test
    void batchRetriesOnlySafeRequestsAndPreservesOrderPerKey() throws IOException {
        List<String> bodies = new CopyOnWriteArrayList<>();
        String url =
                startMockNode(exchange -> {
                    bodies.add(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
                    respond(
                            exchange,
                            200,
                            bodies.size() == 1
                                    ? OVERLOADED + UNKNOWN + OVERLOADED
                                    : WRITTEN + WRITTEN);
                });
        try (Coterie client = Coterie.builder(url).plainRotation().build()) {
            Bucket<String> bucket = client.bucket("b", Codec.TEXT, String::concat);

            List<Batch.Result> results =
                    client.batch()
                            .add(bucket, "shed", "v")
                            .add(bucket, "unknown", "v")
                            .add(bucket, "twice", "1")
                            .add(bucket, "twice", "2")
                            .send()
                            .join();

            assertThat(results)
                    .extracting(result -> result.failure().map(CoterieException::code).orElse("ok"))
                    .containsExactly("ok", "quorum-not-met", "ok", "ok");
            assertThat(bodies).hasSize(3);
            // These are the values 1 and 2 in Base64.
            assertThat(bodies.get(1)).contains("shed", "MQ==").doesNotContain("unknown", "Mg==");
            assertThat(bodies.get(2).lines()).singleElement().asString().contains("Mg==");
        }
    }

    @Test
    void writesMissingFromTruncatedBatchResponseHaveUnknownOutcome() throws IOException {
        try (Coterie client =
                Coterie.of(startMockNode(exchange -> respond(exchange, 200, WRITTEN + "{'sta")))) {
            Bucket<String> bucket = client.bucket("b", Codec.TEXT, String::concat);

            assertThat(
                            client.batch()
                                    .add(bucket, "a", "v")
                                    .add(bucket, "b", "v")
                                    .get(bucket, "c")
                                    .send()
                                    .join())
                    .extracting(result ->
                            result.failure()
                                    .map(e -> e.code() + " " + e.mayHaveApplied())
                                    .orElse("ok"))
                    .containsExactly("ok", "unreachable true", "unreachable false");
        }
    }

    @Test
    void aLockThatCannotBeRenewedInTimeIsReportedLost() throws IOException {
        String url =
                startMockNode(exchange -> {
                    if (exchange.getRequestMethod().equals("PUT")) {
                        responsePermits.acquireUninterruptibly();
                    }
                    respond(exchange, 200, "{'token':7}");
                });
        CompletableFuture<CoterieException> loss = new CompletableFuture<>();
        responsePermits.release();
        try (Coterie client = Coterie.of(url);
                Lock lock =
                        client.lock("l")
                                .ttl(Duration.ofSeconds(1))
                                .onLoss(loss::complete)
                                .acquire()
                                .join()) {
            assertThat(loss.join().code()).isEqualTo("lost");
            assertThat(lock.isHeld()).isFalse();
        }
    }

    @Test
    void aPrefixDeleteThatMayStillBeRunningIsNotSentAgain() throws IOException {
        List<String> arrivals = new CopyOnWriteArrayList<>();
        String url =
                startMockNode(exchange -> {
                    arrivals.add(exchange.getRequestMethod());
                    respond(
                            exchange,
                            arrivals.size() == 1 ? 504 : 200,
                            arrivals.size() == 1 ? "" : "{'deleted':1}");
                });
        try (Coterie client = Coterie.of(url)) {
            assertThatThrownBy(client.blocking().strongBucket("b", Codec.TEXT)::deleteAll)
                    .isInstanceOfSatisfying(
                            CoterieException.class, e -> assertThat(e.mayHaveApplied()).isTrue());
        }
        assertThat(arrivals).hasSize(1);
    }

    @Test
    void prefixDeleteRetriesFailedPageAndCountsItsDeletedKeys() throws IOException {
        List<String> arrivals = new CopyOnWriteArrayList<>();
        String url =
                startMockNode(exchange -> {
                    arrivals.add(exchange.getRequestMethod());
                    boolean isFirstRequest = arrivals.size() == 1;
                    respond(
                            exchange,
                            isFirstRequest ? 429 : 200,
                            isFirstRequest ? "{'outcome':'unknown','deleted':2}" : "{'deleted':1}");
                });
        try (Coterie client = Coterie.of(url)) {
            assertThat(client.blocking().strongBucket("b", Codec.TEXT).deleteAll()).isEqualTo(3);
        }
    }
}

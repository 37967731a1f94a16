package coterie.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The client's retry rules, against a server with scripted responses. */
class RetriesTest {

    private final Queue<String> scriptedResponses = new ConcurrentLinkedQueue<>();
    private final List<String> requestIds = new CopyOnWriteArrayList<>();
    private final HttpServer server =
            HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    private final String url = "http://127.0.0.1:" + server.getAddress().getPort();

    RetriesTest() throws IOException {
        server.createContext("/", this::respond);
        server.start();
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    /**
     * A script entry is "STATUS CODE [OUTCOME]", "stalls" (never sends the body) or "breaks"
     * (closes the connection).
     */
    private void respond(HttpExchange exchange) throws IOException {
        exchange.getRequestBody().readAllBytes();
        requestIds.add(String.valueOf(exchange.getRequestHeaders().getFirst("Coterie-Request-Id")));
        String[] words =
                Objects.requireNonNullElse(scriptedResponses.poll(), "200 fine").split(" ", -1);
        if (words[0].equals("stalls")) {
            exchange.getResponseHeaders().set("Coterie-Cluster", "c");
            exchange.sendResponseHeaders(200, 9);
            exchange.getResponseBody().flush();
            return;
        }
        if (!words[0].equals("breaks")) {
            String outcome = words.length > 2 ? ",\"outcome\":\"" + words[2] + "\"" : "";
            exchange.getResponseHeaders().set("Coterie-Cluster", "c");
            exchange.sendResponseHeaders(Integer.parseInt(words[0]), 0);
            exchange.getResponseBody()
                    .write(
                            ("{\"type\":\"urn:coterie:problem:" + words[1] + "\"" + outcome + "}")
                                    .getBytes(UTF_8));
        }
        exchange.close();
    }

    private static String outcomeOf(CompletableFuture<?> request) {
        try {
            request.join();
            return "done";
        } catch (CompletionException e) {
            return e.getCause() instanceof CoterieException failure && failure.mayHaveApplied()
                    ? "unknown"
                    : "refused";
        }
    }

    @ParameterizedTest
    @CsvSource({
        "write, 429 overloaded, 2, done",
        "write, 507 insufficient-storage, 2, done",
        "write, 503 not-ready, 2, done",
        "write, 503 quorum-not-met not-applied, 2, done",
        "write, 503 quorum-not-met unknown, 1, unknown",
        "write, breaks, 1, unknown",
        "write, 502 proxy, 1, unknown",
        "write, 500 internal, 1, unknown",
        "write, 403 forbidden, 1, refused",
        "write, 301 proxy, 1, refused",
        "read, 503 quorum-not-met, 2, done",
        "read, 404 proxy, 1, refused",
        "strong, breaks, 2, done",
        "strong, 503 quorum-not-met unknown, 2, done",
        "strong, breaks;429 overloaded, 2, unknown",
        "strong, breaks;412 precondition-failed, 2, refused",
        "strong, 429 overloaded;429 overloaded, 2, refused"
    })
    void requestIsRetriedOnlyWhenSafe(
            String kind, String responses, int expectedAttempts, String expectedOutcome) {
        scriptedResponses.addAll(List.of(responses.split(";", -1)));
        Coterie client =
                Coterie.builder(url)
                        .directRouting(false)
                        .timeout(Duration.ofDays(1))
                        .attempts(2)
                        .build();
        Bucket<String> bucket = client.bucket("b", Codec.TEXT, String::concat);

        assertThat(
                        outcomeOf(
                                switch (kind) {
                                    case "read" -> bucket.get("k");
                                    case "write" ->
                                            client.maps("b")
                                                    .update("k", map -> map.increment("n", 1));
                                    default -> client.strongBucket("b", Codec.TEXT).put("k", "v");
                                }))
                .isEqualTo(expectedOutcome);
        assertThat(requestIds).hasSize(expectedAttempts).containsOnly(requestIds.get(0));
    }

    @Test
    void refusedConnectionIsNotAppliedAndItsNodeIsSkipped() throws IOException {
        try (Socket nonListening = new Socket()) {
            nonListening.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            Bucket<String> bucket =
                    Coterie.builder("http://127.0.0.1:" + nonListening.getLocalPort(), url)
                            .timeout(Duration.ofDays(1))
                            .plainRotation()
                            .attempts(1)
                            .build()
                            .bucket("b", Codec.TEXT, String::concat);
            assertThat(Stream.generate(() -> outcomeOf(bucket.add("k", "v"))).limit(3))
                    .containsExactly("refused", "done", "done");
        }
    }

    @Test
    void stalledResponseTimesOut() {
        scriptedResponses.addAll(List.of("stalls", "stalls"));
        Coterie client =
                Coterie.builder(url)
                        .directRouting(false)
                        .attempts(1)
                        .timeout(Duration.ofMillis(500))
                        .build();
        assertThatThrownBy(client.send(Request.of("GET", "/"))::join)
                .hasMessageContaining("no response in time");
        assertThatThrownBy(() -> client.open(Request.of("GET", "/")).join().body())
                .hasMessageContaining("unreachable");
    }

    @Test
    void namesAndQueriesArePercentEncoded() {
        assertThat(Request.escape("a+b c:d/e")).isEqualTo("a%2Bb%20c%3Ad%2Fe");
    }

    @Test
    void repeatedCommitKeepsUnknownOutcomeUntilItSucceeds() {
        scriptedResponses.addAll(List.of("breaks", "429 overloaded"));
        Transaction transaction =
                Coterie.builder(url)
                        .directRouting(false)
                        .timeout(Duration.ofDays(1))
                        .attempts(1)
                        .build()
                        .transaction();
        assertThat(Stream.generate(() -> outcomeOf(transaction.commit())).limit(3))
                .containsExactly("unknown", "unknown", "done");
    }
}

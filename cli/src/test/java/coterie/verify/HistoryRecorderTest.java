package coterie.verify;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import coterie.cli.api.ResponseJson;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.client.Coterie;
import coterie.client.Request;
import coterie.client.Response;
import coterie.config.SettingSources;
import coterie.ring.await.Await;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** The history of {@code verify --history}. */
@Tag("ci")
class HistoryRecorderTest {

    private final ChainChecker chain = new ChainChecker("strict", "k");

    @Test
    void verifyRecordsEachSettingAndDeletesItsKeys(@TempDir Path directory) throws Exception {
        Path file = directory.resolve("history.jsonl");
        try (EmbeddedCluster cluster = new EmbeddedCluster(directory, 3, new SettingSources())) {
            CliResult unwritable = cluster.run(0, "verify", "--history", file.resolve("missing"));
            assertThat(unwritable.status()).isEqualTo(1);
            assertThat(unwritable.err()).contains("missing").doesNotContain("verifying");
            CliResult tooLarge = cluster.run(0, "verify", "--history", file, "--quorums=5/3/3");
            assertThat(tooLarge.status()).isEqualTo(1);
            assertThat(tooLarge.err()).contains("5", "3").doesNotContain("verifying");
            assertThat(file).doesNotExist();

            String out =
                    cluster.run(
                                    0,
                                    "verify",
                                    "--history",
                                    file,
                                    "--quorums=2/1/1",
                                    "--quorums=2/1/1",
                                    "--checks=150",
                                    "--duration=1h")
                            .assertSuccess();

            List<JsonNode> events =
                    Files.readAllLines(file).stream().map(HistoryRecorderTest::parse).toList();
            List<JsonNode> calls = events.stream().filter(event -> event.has("op")).toList();
            assertThat(out)
                    .contains(
                            calls.size() + " operations in " + file + ", which no outside checker");
            assertThat(events).hasSize(2 * calls.size());
            assertThat(events.stream().map(event -> event.required("nanos").asLong())).isSorted();
            assertThat(
                            calls.stream()
                                    .map(call ->
                                            call.path("setting").asString()
                                                    + " "
                                                    + call.path("op").asString()))
                    .containsOnly(
                            "strict read",
                            "strict write",
                            "strong read",
                            "strong cas",
                            "n2-r1-w1 read",
                            "n2-r1-w1 write");
            assertThat(
                            calls.stream()
                                    .filter(call -> call.has("value"))
                                    .map(call ->
                                            call.path("key").asString() + " " + call.path("value")))
                    .doesNotHaveDuplicates();
            assertThat(cluster.run(0, "keys", "coterie-verify").assertSuccess()).isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "--quorums=3/1/1, --quorums needs --history",
        "--history=-, --history cannot be -",
        "--history=h --quorums=3/4/1, 3/4/1' is not N/R/W",
        "--history=h --quorums=3/1/4, 3/1/4' is not N/R/W",
        "--history=h --quorums=3/1, 3/1' is not N/R/W"
    })
    void wrongOptionsAreUsageErrors(String options, String message) {
        CliResult result =
                CliResult.run(("verify --url=http://127.0.0.1:1 " + options).split(" ", -1));

        assertThat(result.status()).isEqualTo(2);
        assertThat(result.err()).contains(message);
    }

    @ParameterizedTest
    @CsvSource({"503, unknown, unknown", "503, not-applied, failed", "412, not-applied, mismatch"})
    void aWriteHasFailedOnlyIfItCannotTakeEffect(int status, String outcome, String expected)
            throws IOException {
        HttpServer node =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        node.createContext(
                "/",
                exchange -> {
                    String code = status == 412 ? "precondition-failed" : "other";
                    byte[] body =
                            "{\"type\":\"urn:coterie:problem:%s\",\"outcome\":\"%s\"}"
                                    .formatted(code, outcome)
                                    .getBytes(UTF_8);
                    exchange.getResponseHeaders().set("Coterie-Cluster", "c");
                    exchange.sendResponseHeaders(status, body.length);
                    exchange.getResponseBody().write(body);
                    exchange.close();
                });
        node.start();
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try (Coterie client =
                Coterie.builder("http://127.0.0.1:" + node.getAddress().getPort())
                        .plainRotation()
                        .timeout(Await.LIMIT)
                        .attempts(1)
                        .build()) {
            assertThatThrownBy(() ->
                            new HistoryRecorder(out)
                                    .write(
                                            chain,
                                            chain.beginNextWrite(),
                                            () -> {
                                                assertThat(out.toString(UTF_8))
                                                        .contains("\"call\"");
                                                return client.send(Request.of("PUT", "/v1/kv/b/k"))
                                                        .thenApply(Response::successful);
                                            }))
                    .isInstanceOf(CompletionException.class);
        } finally {
            node.stop(0);
        }

        assertThat(out.toString(UTF_8).lines().map(line -> parse(line).path("event").asString()))
                .containsExactly("call", expected);
    }

    @Test
    void nothingFollowsALineThatCouldNotBeWritten() {
        List<Integer> written = new ArrayList<>();
        HistoryRecorder history =
                new HistoryRecorder(
                        new OutputStream() {
                            private boolean isFull = true;

                            @Override
                            public void write(int oneByte) throws IOException {
                                if (isFull) {
                                    isFull = false;
                                    throw new IOException("full");
                                }
                                written.add(oneByte);
                            }

                            @Override
                            public void write(byte[] bytes, int from, int length)
                                    throws IOException {
                                write(bytes[from]);
                            }
                        });

        history.write(chain, chain.beginNextWrite(), () -> CompletableFuture.completedFuture(true));

        assertThat(written).isEmpty();
        assertThat(history.writeFailure()).hasMessage("full");
    }

    private static JsonNode parse(String line) {
        return ResponseJson.parse(line.getBytes(UTF_8));
    }
}

package coterie.cli.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.NodeUnderTest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Commands against addresses at which no healthy node responds. */
@Tag("ci")
class FailoverTest {

    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    /** The OS accepts connections to this socket but nothing responds, as with a paused process. */
    private final ServerSocket frozen = new ServerSocket(0, 50, LOOPBACK);

    private final HttpServer healthy = HttpServer.create(new InetSocketAddress(LOOPBACK, 0), 0);
    private final List<String> requests = new CopyOnWriteArrayList<>();
    private final String frozenUrl = "http://127.0.0.1:" + frozen.getLocalPort();
    private final String healthyUrl = "http://127.0.0.1:" + healthy.getAddress().getPort();

    FailoverTest() throws IOException {
        healthy.createContext(
                "/",
                exchange -> {
                    requests.add(exchange.getRequestMethod() + " " + exchange.getRequestURI());
                    exchange.getRequestBody().readAllBytes();
                    exchange.getResponseHeaders().set("Coterie-Cluster", "c");
                    exchange.sendResponseHeaders(200, 0);
                    exchange.getResponseBody().write("{\"keys\":[]}".getBytes(UTF_8));
                    exchange.close();
                });
        healthy.start();
    }

    @AfterEach
    void stop() throws IOException {
        healthy.stop(0);
        frozen.close();
    }

    private static CliResult run(String line, String url) {
        return CliResult.run((line + " --url " + url).split(" "));
    }

    @ParameterizedTest
    @CsvSource({"get b k, GET /v1/kv/b/k", "put b k v, PUT /v1/kv/b/k"})
    void aFrozenNodeIsSkippedAndGetsNoWrite(String line, String request) throws IOException {
        run(line + " --timeout-ms 500", frozenUrl + "," + healthyUrl).assertSuccess();

        assertThat(requests).containsExactly(request);
        try (Socket first = frozen.accept()) {
            assertThat(first.getInputStream().readNBytes(4)).asString(UTF_8).isEqualTo("GET ");
        }
    }

    @Test
    void errorListsEachFailedNodeAndWarnsThatOutcomeIsUnknown() {
        String closedPortUrl = "http://127.0.0.1:" + NodeUnderTest.freePorts(1).getFirst();

        assertThat(run("put b k v --timeout-ms 1", closedPortUrl + "," + frozenUrl).err())
                .isEqualTo(
                        "unreachable: %s: Connection refused; %s: no response in time; %s\n",
                        closedPortUrl, frozenUrl, "the request may still take effect");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "http | put b k v | '' | the connection was closed before the response was complete",
                "http | get b k | SSH-2.0-OpenSSH~~ | the response is not HTTP",
                "https | get b k | HTTP/1.1 400 Bad Request~~ | this port does not use TLS",
                "http | put b k v | HTTP/1.1 301 Moved~Content-Length: 0~~ | a proxy redirected the request",
                "http | keys b | NODE~Content-Length: 6~~<html> | the response is not JSON",
                "http | keys b | NODE~Content-Length: 2~~{} | not a list of keys",
                "http | backup - | NODE~Content-Length: 9~~PK | the response is truncated",
                "http | backup - | NODE~Content-Length: 6~~<html> | not a complete backup",
                "http | put b k v | HTTP/1.1 200 OK~Content-Length: 0~~ | does not name a Coterie cluster",
                "http | delete b k | HTTP/1.1 204 No Content~~ | does not name a Coterie cluster",
                "http | delete b k | HTTP/1.1 204 OK~Cache-Control: no-store~~ | does not name a Coterie cluster",
                "http | get b k | HTTP/1.1 200 OK~Content-Length: 6~~<html> | does not name a Coterie cluster",
                "http | get b k | HTTP/1.1 404 Not Found~Content-Length: 0~~ | does not name a Coterie cluster",
                "http | put b k v --content-type € | '' | the value of Content-Type has",
                "http | put b k - --token-file - | '' | only one argument can be -"
            })
    void anErrorNamesItsCause(String scheme, String line, String response, String cause) {
        Thread.ofVirtual()
                .start(() ->
                        respond(
                                response.replace("NODE", "HTTP/1.1 200 OK~Coterie-Cluster: c")
                                        .replace("~", "\r\n")));

        CliResult result = run(line, frozenUrl.replace("http", scheme));

        assertThat(result.status()).isNotZero();
        assertThat(result.err()).contains(cause);
    }

    private void respond(String response) {
        while (!frozen.isClosed()) {
            try (Socket client = frozen.accept()) {
                if (client.getInputStream().read(new byte[10_000]) > 0) {
                    client.getOutputStream().write(response.getBytes(UTF_8));
                    client.shutdownOutput();
                    client.getInputStream().readAllBytes();
                }
            } catch (IOException _) {
                // The client has disconnected, or the test is over.
            }
        }
    }

    @Test
    void aSyntaxErrorNamesTheOffendingText(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("lines"), "{\"id\":oops}");

        assertThat(run("import b " + file + " --key-field id", healthyUrl).err())
                .contains("line 1 is not JSON: unexpected 'oops' (line 1, column ");
    }

    @Test
    void queriesAndLockNamesArePercentEncoded() {
        run("keys b --prefix a+b", healthyUrl).assertSuccess();
        CliResult.run("lock", "a:b/c", "--url", healthyUrl, "true");

        assertThat(requests)
                .containsExactly(
                        "GET /v1/kv/b?limit=1000&prefix=a%2Bb",
                        "GET /v1/node", "GET /v1/node", "POST /v1/locks/a%3Ab%2Fc");
    }

    @Test
    void changesFollowKeepsCursorAcrossFailuresUntilRejected() {
        Queue<Integer> statuses = new ConcurrentLinkedQueue<>(List.of(200, 500, 0, 200, 410));
        healthy.createContext(
                "/v1/changes",
                exchange -> {
                    requests.add(exchange.getRequestHeaders().getFirst("Last-Event-ID"));
                    int status = statuses.remove();
                    byte[] page =
                            ("{\"events\":[],\"cursor\":\"c"
                                            + requests.size()
                                            + "\",\"caughtUp\":true}")
                                    .getBytes(UTF_8);
                    // Status 0 stands for a node that dies in the middle of its response.
                    exchange.getResponseHeaders().set("Coterie-Cluster", "c");
                    exchange.sendResponseHeaders(
                            status == 0 ? 200 : status, page.length + (status == 0 ? 1 : 0));
                    exchange.getResponseBody().write(page);
                    exchange.getResponseBody().flush();
                    exchange.close();
                });
        CliResult result = run("changes b --follow", healthyUrl);
        assertThat(requests).containsExactly("start", "c1", "c1", "c1", "c4");
        assertThat(result.status()).isNotZero();
        assertThat(result.err()).containsOnlyOnce("retrying").contains("http-500", "http-410");
    }
}

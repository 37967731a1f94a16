package coterie.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The timeout bounds the queue and connecting, and a request that was not sent is not applied. */
class TimeoutTest {
    private static final Duration SHORT = Duration.ofMillis(50);
    private static final Request WRITE = Request.of("POST", "/v1/kv/b/k");

    @AutoClose private final MockNode node = new MockNode();

    TimeoutTest() throws IOException {}

    private static void assertNotApplied(Coterie client, String... messages) {
        assertThatThrownBy(() -> BlockingCoterie.await(client.withTimeout(SHORT).send(WRITE)))
                .hasMessageContainingAll(messages)
                .isInstanceOfSatisfying(
                        CoterieException.class, e -> assertThat(e.mayHaveApplied()).isFalse());
    }

    @Test
    void aWriteThatTimesOutInTheQueueIsNeverSent() {
        node.holds = line -> true;
        try (Coterie client =
                node.builder().maxConnections(1).timeout(Duration.ofDays(1)).build()) {
            var held = client.send(Request.of("GET", "/"));
            assertNotApplied(client, "maxConnections is 1");
            node.resumed.complete(null);
            held.join();
            client.send(Request.of("GET", "/")).join();
        }
        assertThat(node.count("POST")).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"silent.test", "silent_compose.test"})
    void aSilentNameServerDelaysNeitherATimeoutNorAnotherClient(String host) {
        SlowNames.LOOKUPS.put(host, node.resumed::join);
        String named = "http://" + host + ":" + node.port();
        try (Coterie alone = Coterie.builder(named).attempts(1).build()) {
            assertNotApplied(alone, "no connection in time");
            try (Coterie other = node.builder().timeout(Duration.ofDays(1)).build()) {
                other.send(Request.of("GET", "/")).join();
            }

            node.resumed.complete(null);
            alone.withTimeout(Duration.ofDays(1)).send(Request.of("GET", "/")).join();
        }
        assertThat(node.count("POST")).isZero();
    }

    @Test
    @Tag("ci")
    void onlyTheLastAttemptMayConnectForItsWholeTimeout() throws IOException {
        Request read = Request.of("GET", "/");
        // Connecting includes the TLS handshake, to which this listener never responds.
        try (ServerSocket silent = new ServerSocket(0, 8, InetAddress.getLoopbackAddress());
                Coterie alone = patient("https://127.0.0.1:" + silent.getLocalPort());
                Coterie pair = patient("https://127.0.0.1:" + silent.getLocalPort(), node.url())) {
            var waiting = alone.send(read);
            // One of the two begins at the silent node.
            pair.send(read).join();
            pair.send(read).join();
            assertThat(waiting.cancel(true)).as("still connecting").isTrue();
        }
    }

    private static Coterie patient(String... urls) {
        return Coterie.builder(urls)
                .attempts(urls.length)
                .plainRotation()
                .timeout(Duration.ofDays(1))
                .build();
    }

    @Test
    void aWriteThatTimesOutWhileConnectingIsNotApplied() throws IOException {
        List<Socket> backlog = new ArrayList<>();
        try (ServerSocket off = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                Coterie client =
                        Coterie.builder("http://127.0.0.1:" + off.getLocalPort())
                                .attempts(2)
                                .build()) {
            // A listener with a full backlog ignores connections, like a machine that is off.
            assertThatThrownBy(
                            () -> {
                                while (true) {
                                    Socket socket = new Socket();
                                    backlog.add(socket);
                                    socket.connect(off.getLocalSocketAddress(), 200);
                                }
                            })
                    .isInstanceOf(IOException.class);
            assertNotApplied(client, "unreachable");
        } finally {
            for (Socket socket : backlog) {
                socket.close();
            }
        }
    }
}

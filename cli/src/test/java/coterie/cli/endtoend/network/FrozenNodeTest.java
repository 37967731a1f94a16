package coterie.cli.endtoend.network;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.NodeUnderTest;
import coterie.cli.testkit.PartitionableCluster;
import coterie.ring.await.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A client that has left a frozen node may have continued elsewhere, so its old write must not run.
 */
@Tag("ci")
class FrozenNodeTest {

    private static final int CLIENTS = 32;

    /** A node takes a shorter stop for no pause. */
    private static final Duration PAUSE = Duration.ofSeconds(2);

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void noWriteOfAClientThatLeftIsStored(boolean usesNio, @TempDir Path directory)
            throws Exception {
        try (PartitionableCluster cluster = new PartitionableCluster(directory, 1)) {
            cluster.setJavaOptions("-Dio.netty.transport.noNative=" + usesNio);
            NodeUnderTest node = Objects.requireNonNull(cluster.startAll().process(0));
            int port = URI.create(cluster.url(0)).getPort();
            List<Socket> accepted = new ArrayList<>();
            while (accepted.size() < CLIENTS) {
                accepted.add(new Socket(InetAddress.getLoopbackAddress(), port));
                store(accepted.getLast(), "warm/" + accepted.size());
            }

            node.pause();
            long resumeNanos = System.nanoTime() + PAUSE.toNanos();
            Await.until("the pause is long enough", () -> System.nanoTime() - resumeNanos > 0);
            for (int i = 0; i < CLIENTS; i++) {
                Socket waiting = new Socket(InetAddress.getLoopbackAddress(), port);
                for (Socket client : List.of(accepted.get(i), waiting)) {
                    put(client, "b/left" + client.getLocalPort(), i % 4 < 2 ? 10 : 20_000);
                    client.setSoLinger(i % 2 == 0, 0);
                    client.close();
                }
            }
            try (Socket staying = new Socket(InetAddress.getLoopbackAddress(), port)) {
                node.resume();
                store(staying, "b/stayed");
            }

            assertThat(
                            cluster.client(0)
                                    .withHeader("Coterie-Quorum", "sloppy")
                                    .getJson("/v1/kv/b")
                                    .required("keys")
                                    .toString())
                    .contains("stayed")
                    .doesNotContain("left");
        }
    }

    /** Reads the whole response, because closing a socket with unread input resets it. */
    private static void store(Socket client, String path) throws IOException {
        client.setSoTimeout(Await.LIMIT_MILLIS);
        put(client, path, 1);
        assertThat(new String(client.getInputStream().readNBytes(12), US_ASCII))
                .isEqualTo("HTTP/1.1 204");
        client.getInputStream().skipNBytes(client.getInputStream().available());
    }

    private static void put(Socket client, String path, int bytes) throws IOException {
        String request =
                "PUT /v1/kv/%s HTTP/1.1\r\nHost: localhost\r\nCoterie-Quorum: sloppy\r\nContent-Length: %s\r\n\r\n%s"
                        .formatted(path, bytes, "x".repeat(bytes));
        client.getOutputStream().write(request.getBytes(US_ASCII));
    }
}

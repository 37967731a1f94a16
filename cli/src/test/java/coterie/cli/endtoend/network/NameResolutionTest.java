package coterie.cli.endtoend.network;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cli.api.ApiClient;
import coterie.cli.testkit.NodeUnderTest;
import coterie.ring.await.Await;
import coterie.ring.ports.TestPorts;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A node whose peer has a host name. The node's resolver is a hosts file that the test controls.
 */
@Tag("ci")
class NameResolutionTest {

    private final List<Integer> ports = NodeUnderTest.freePorts(3);

    @TempDir private Path directory;

    /** Closed by JUnit, so that a test that hangs leaves no process. */
    @AutoClose private NodeUnderTest node;

    private void start() throws IOException {
        setPeerAddress("127.0.0.1");
        node =
                NodeUnderTest.start(
                        directory,
                        List.of("-Djdk.net.hosts.file=" + directory.resolve("hosts")),
                        "serve",
                        "--id=n1",
                        "--data=" + directory.resolve("data"),
                        "--storage.shards=1",
                        "--http=127.0.0.1:" + ports.get(0),
                        "--peer=127.0.0.1:" + ports.get(1),
                        "--cluster=n1=127.0.0.1:" + ports.get(1) + ",n2=n2.test:" + ports.get(2));
    }

    private void setPeerAddress(String address) throws IOException {
        Files.move(
                Files.writeString(directory.resolve("next"), address + " n2.test\n"),
                directory.resolve("hosts"),
                ATOMIC_MOVE);
    }

    @Test
    void aNodeRespondsWhileItsResolverHangs() throws Exception {
        start();
        ApiClient api = new ApiClient("http://127.0.0.1:" + ports.get(0));
        // Without its peer, the new cluster never becomes ready.
        Await.until("the node serves HTTP", () -> node.stderr().contains("Not ready"));
        Path pipe = directory.resolve("pipe");
        assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
        Path hosts = Files.move(pipe, directory.resolve("hosts"), ATOMIC_MOVE);

        // Opening the named pipe blocks until the node starts a name lookup. That lookup then hangs
        // until the pipe is closed.
        FutureTask<OutputStream> opening = new FutureTask<>(() -> Files.newOutputStream(hosts));
        Thread.ofPlatform().daemon().start(opening);
        try (OutputStream _ = Await.result(opening)) {
            assertThat(api.get("/health/live").status()).isEqualTo(200);
            assertThat(api.get("/v1/node").status()).isEqualTo(200);
        }
    }

    @Test
    void reconnectUsesPeersNewAddress() throws Exception {
        try (ServerSocket peer =
                        new ServerSocket(ports.get(2), 1, InetAddress.getLoopbackAddress());
                ServerSocket moved = new ServerSocket()) {
            moved.bind(new InetSocketAddress(TestPorts.loopback(2), ports.get(2)));
            moved.setSoTimeout(Await.LIMIT_MILLIS);
            peer.setSoTimeout(Await.LIMIT_MILLIS);
            start();
            try (Socket _ = peer.accept()) {
                setPeerAddress("127.0.0.2");
            }

            moved.accept().close();

            peer.setSoTimeout(1);
            assertThatThrownBy(peer::accept, "another attempt at the old address")
                    .isInstanceOf(SocketTimeoutException.class);
        }
    }
}

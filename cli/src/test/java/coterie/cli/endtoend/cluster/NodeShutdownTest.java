package coterie.cli.endtoend.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.NodeUnderTest;
import coterie.cluster.api.GetRequest;
import coterie.cluster.api.KeyValueStore;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.WriteOutcome;
import coterie.config.Setting;
import coterie.config.SettingSources;
import coterie.config.Settings;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.await.Await;
import coterie.server.HostContext;
import coterie.server.local.LocalCluster;
import coterie.storage.version.Content;
import java.io.IOException;
import java.io.InputStream;
import java.lang.ref.WeakReference;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the shutdown of embedded nodes, many of which may be started and stopped in one process.
 */
@Tag("ci")
final class NodeShutdownTest {

    private static final Key KEY = Key.of("b", new byte[] {'k'});
    private static final String PATH = "/v1/kv/b/k";
    private static final long TIMEOUT_NANOS = Await.LIMIT.toNanos();

    /** Exceeds the socket buffers between a node and its client. */
    private static final int LARGE_VALUE_BYTES = 20 << 20;

    @TempDir private Path directory;

    @Test
    void stoppedOrKilledNodeIsGarbageCollected() throws Exception {
        awaitGarbageCollected(startAndStop("stopped", false));
        awaitGarbageCollected(startAndStop("killed", true));
    }

    private WeakReference<Object> startAndStop(String name, boolean killed) throws Exception {
        HostContext host = new HostContext(1, "test", _ -> {});
        int port = NodeUnderTest.freePorts(1).getFirst();
        LocalCluster cluster =
                new LocalCluster(1, port, directory.resolve(name), Settings.defaults(), host);
        cluster.start();
        WeakReference<Object> store =
                new WeakReference<>(
                        Objects.requireNonNull(cluster.runningServer(new NodeId("n1"))).store());
        assertThat(store.get()).isNotNull();
        if (killed) {
            cluster.kill(new NodeId("n1"));
        }
        cluster.stop();
        return store;
    }

    @Test
    void responseInFlightIsCompletedBeforeNodeStops() throws Exception {
        Settings settings =
                Settings.from(new SettingSources().flag(Setting.LIMITS_VALUE_BYTES, "64MiB"));
        int port = NodeUnderTest.freePorts(1).getFirst();
        LocalCluster cluster =
                new LocalCluster(
                        1,
                        port,
                        directory.resolve("sending"),
                        settings,
                        new HostContext(1, "test", _ -> {}));
        cluster.start();
        put(cluster, new Content("application/x", new byte[LARGE_VALUE_BYTES]));
        try (Socket client = new Socket(InetAddress.getLoopbackAddress(), port)) {
            InputStream response = get(client, PATH);
            assertThat(response.read()).isEqualTo('H');
            FutureTask<Void> stopping =
                    new FutureTask<>(() -> {
                        cluster.stop();
                        return null;
                    });
            var _ = Thread.ofVirtual().start(stopping);
            Await.until("the node drains", () -> !status(port, "/health/ready").endsWith("200"));
            // Shutdown does not proceed while the response is still being sent.
            for (int i = 0; i < 100; i++) {
                assertThat(status(port, "/health/ready")).isEqualTo("HTTP/1.1 503");
            }
            assertThat(response.readAllBytes()).hasSizeGreaterThan(LARGE_VALUE_BYTES);
            stopping.get();
        }
    }

    @Test
    void responseErrorFailsOnlyItsRequestButShardErrorIsFatal() throws Exception {
        BlockingQueue<Throwable> fatalErrors = new LinkedBlockingQueue<>();
        int port = NodeUnderTest.freePorts(1).getFirst();
        LocalCluster cluster =
                new LocalCluster(
                        1,
                        port,
                        directory.resolve("failing"),
                        Settings.defaults(),
                        new HostContext(1, "test", fatalErrors::add));
        cluster.start();
        put(cluster, new Content("text/plain\r\nEvil: 1", new byte[1]));
        assertThat(status(port, PATH)).isEqualTo("HTTP/1.1 500");
        assertThat(fatalErrors).isEmpty();
        IllegalStateException shardError = new IllegalStateException("injected failure");
        store(cluster)
                .get(
                        new GetRequest(KEY, null, null, null, null, TIMEOUT_NANOS),
                        _ -> {
                            throw shardError;
                        });
        assertThat(Await.next(fatalErrors)).isSameAs(shardError);
        cluster.stop();
    }

    private static InputStream get(Socket client, String path) throws IOException {
        String request = "GET " + path + " HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n";
        client.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
        return client.getInputStream();
    }

    private static String status(int port, String path) throws IOException {
        try (Socket client = new Socket(InetAddress.getLoopbackAddress(), port)) {
            return new String(get(client, path).readNBytes(12), StandardCharsets.US_ASCII);
        }
    }

    private static KeyValueStore store(LocalCluster cluster) {
        return Objects.requireNonNull(cluster.runningServer(new NodeId("n1"))).store();
    }

    private static void put(LocalCluster cluster, Content value) throws Exception {
        CompletableFuture<WriteOutcome> outcome = new CompletableFuture<>();
        store(cluster)
                .put(
                        new PutRequest(KEY, value, null, null, null, null, TIMEOUT_NANOS),
                        outcome::complete);
        assertThat(outcome.get()).isInstanceOf(WriteOutcome.Written.class);
    }

    private static void awaitGarbageCollected(WeakReference<Object> node) {
        Await.until(
                "the node is garbage-collected",
                () -> {
                    System.gc();
                    return node.get() == null;
                });
    }
}

package coterie.cli.endtoend.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.api.UnreachableException;
import coterie.cli.testkit.NodeUnderTest;
import coterie.ring.await.Await;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests node processes that are killed, stopped gracefully, or started with an unusable directory
 * or port.
 */
class NodeProcessLifecycleTest {

    private static final int WRITERS = 4;
    private static final int WRITES_PER_PHASE = 50;

    @TempDir private Path directory;

    private NodeUnderTest serve(int node, List<Integer> httpPorts, String cluster) {
        return NodeUnderTest.start(
                directory,
                "serve",
                "--id",
                "n" + (node + 1),
                "--data",
                directory.resolve("n" + (node + 1)).toString(),
                "--http",
                "127.0.0.1:" + httpPorts.get(node),
                "--cluster",
                cluster);
    }

    private static String clusterOption(List<Integer> peers) {
        List<String> members = new ArrayList<>();
        for (int i = 0; i < peers.size(); i++) {
            members.add("n" + (i + 1) + "=127.0.0.1:" + peers.get(i));
        }
        return String.join(",", members);
    }

    @Test
    void theOnlyCopyOfAnAcknowledgedValueSurvivesAKill() {
        List<Integer> ports = NodeUnderTest.freePorts(2);
        String cluster = clusterOption(ports.subList(1, 2));
        ApiClient client = new ApiClient("http://127.0.0.1:" + ports.getFirst());
        byte[] value = "kept".getBytes(StandardCharsets.UTF_8);
        try (NodeUnderTest node = serve(0, ports, cluster)) {
            assertThat(node.nextLine()).startsWith("ready ");
            client.request("PUT", "/v1/kv/b/k", Map.of(), value).requireSuccess();
            node.kill();
        }

        try (NodeUnderTest node = serve(0, ports, cluster)) {
            assertThat(node.nextLine()).startsWith("ready ");
            assertThat(client.get("/v1/kv/b/k").requireSuccess().body()).isEqualTo(value);
        }
    }

    @Test
    @Tag("ci")
    void everyAcknowledgedValueIsFoundAfterANodeWasKilledUnderLoad() throws InterruptedException {
        List<Integer> ports = NodeUnderTest.freePorts(6);
        List<Integer> httpPorts = ports.subList(0, 3);
        String cluster = clusterOption(ports.subList(3, 6));
        List<NodeUnderTest> nodes = new ArrayList<>();
        try {
            for (int i = 0; i < 3; i++) {
                nodes.add(serve(i, httpPorts, cluster));
            }
            for (int i = 0; i < 3; i++) {
                assertThat(nodes.get(i).nextLine())
                        .isEqualTo("ready http://127.0.0.1:" + httpPorts.get(i));
            }
            Queue<String> acknowledged = new ConcurrentLinkedQueue<>();
            Semaphore written = new Semaphore(0);
            AtomicBoolean shouldStop = new AtomicBoolean();
            try (ExecutorService writers = Executors.newFixedThreadPool(WRITERS)) {
                for (int i = 0; i < WRITERS; i++) {
                    String prefix = "w" + i + "-";
                    ApiClient client = new ApiClient("http://127.0.0.1:" + httpPorts.get(i % 3));
                    writers.execute(() -> write(client, prefix, acknowledged, written, shouldStop));
                }
                written.acquire(WRITES_PER_PHASE);
                nodes.get(1).kill();
                written.drainPermits();
                written.acquire(WRITES_PER_PHASE);
                nodes.set(1, serve(1, httpPorts, cluster));
                assertThat(nodes.get(1).nextLine()).startsWith("ready ");
                written.drainPermits();
                written.acquire(WRITES_PER_PHASE);
                shouldStop.set(true);
            }
            for (int node : new int[] {1, 0}) {
                ApiClient client = new ApiClient("http://127.0.0.1:" + httpPorts.get(node));
                for (String key : acknowledged) {
                    ApiClient.ApiResponse response = client.get("/v1/kv/load/" + key);
                    assertThat(response.status()).as(key).isEqualTo(200);
                    assertThat(new String(response.body(), StandardCharsets.UTF_8))
                            .isEqualTo("value of " + key);
                }
            }
        } finally {
            nodes.forEach(NodeUnderTest::close);
        }
    }

    private static void write(
            ApiClient client,
            String prefix,
            Queue<String> acknowledged,
            Semaphore written,
            AtomicBoolean shouldStop) {
        for (int i = 0; !shouldStop.get(); i++) {
            // A slow restart must not multiply the keys to check.
            Await.until(
                    "the next phase starts",
                    () -> shouldStop.get() || written.availablePermits() < WRITES_PER_PHASE);
            String key = prefix + i;
            byte[] value = ("value of " + key).getBytes(StandardCharsets.UTF_8);
            try {
                if (client.request("PUT", "/v1/kv/load/" + key, Map.of(), value).status() == 204) {
                    acknowledged.add(key);
                    written.release();
                }
            } catch (UnreachableException e) {
                Await.until("the node listens again", () -> shouldStop.get() || responds(client));
            }
        }
    }

    private static boolean responds(ApiClient client) {
        try {
            return client.get("/health/live").status() == 200;
        } catch (UnreachableException e) {
            return false;
        }
    }

    @Test
    @Tag("ci")
    void sigtermFinishesInFlightRequestsAndExitsWithZero() throws Exception {
        List<Integer> ports = NodeUnderTest.freePorts(2);
        try (NodeUnderTest node =
                        serve(0, ports.subList(0, 1), clusterOption(ports.subList(1, 2)));
                Socket slow = connect(node, ports.getFirst())) {
            slow.getOutputStream()
                    .write(
                            bytes(
                                    "PUT /v1/kv/b/slow HTTP/1.1\r\nHost: x\r\nContent-Length: 8\r\n\r\nhalf"));
            ApiClient client = new ApiClient("http://127.0.0.1:" + ports.getFirst());
            assertThat(client.get("/health/ready").status()).isEqualTo(200);
            node.terminate();
            Await.until("the node drains", () -> client.get("/health/ready").status() != 200);
            ApiClient.ApiResponse rejected = client.get("/v1/kv/b/k");
            assertThat(rejected.status()).isEqualTo(503);
            assertThat(new String(rejected.body(), StandardCharsets.UTF_8))
                    .contains("not-ready", "draining");
            slow.getOutputStream().write(bytes("half"));
            assertThat(firstLine(slow)).isEqualTo("HTTP/1.1 204 No Content");
            assertThat(node.exitStatus()).isZero();
        }
        try (NodeUnderTest restarted =
                serve(0, ports.subList(0, 1), clusterOption(ports.subList(1, 2)))) {
            assertThat(restarted.nextLine()).startsWith("ready ");
            ApiClient client = new ApiClient("http://127.0.0.1:" + ports.getFirst());
            assertThat(new String(client.get("/v1/kv/b/slow").body(), StandardCharsets.UTF_8))
                    .isEqualTo("halfhalf");
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    private static Socket connect(NodeUnderTest node, int port) throws Exception {
        assertThat(node.nextLine()).startsWith("ready ");
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setSoTimeout(Await.LIMIT_MILLIS);
        return socket;
    }

    private static String firstLine(Socket socket) throws Exception {
        InputStream in = socket.getInputStream();
        StringBuilder line = new StringBuilder();
        for (int next = in.read(); next >= 0 && next != '\r'; next = in.read()) {
            line.append((char) next);
        }
        return line.toString();
    }

    @Test
    @Tag("ci")
    void directoryInUseOrOfAnotherClusterIsRejected() {
        List<Integer> ports = NodeUnderTest.freePorts(4);
        String cluster = clusterOption(ports.subList(0, 1));
        try (NodeUnderTest first = serve(0, ports.subList(1, 2), cluster)) {
            assertThat(first.nextLine()).startsWith("ready ");
            try (NodeUnderTest second = serve(0, ports.subList(2, 3), cluster)) {
                assertThat(second.exitStatus()).isEqualTo(1);
                assertThat(second.stderr()).contains("data directory", "in use by another process");
            }
            first.terminate();
            assertThat(first.exitStatus()).isZero();
        }
        String other = clusterOption(List.of(ports.get(0), ports.get(3)));
        try (NodeUnderTest foreign = serve(0, ports.subList(1, 2), other)) {
            assertThat(foreign.exitStatus()).isEqualTo(1);
            assertThat(foreign.stderr())
                    .contains(
                            "belongs to the cluster",
                            "--cluster names [n1, n2]",
                            "remove --cluster");
        }
    }

    @Test
    @Tag("ci")
    void unusableDataDirectoryIsReportedWithReason() throws IOException {
        Path file = Files.writeString(directory.resolve("file"), "not a directory");
        try (NodeUnderTest node = serveIn(file)) {
            assertThat(node.exitStatus()).isEqualTo(1);
            assertThat(node.stderr())
                    .isEqualTo(
                            "coterie: data directory "
                                    + file
                                    + " cannot be used: it is a file, not a directory\n");
        }
        Path pathUnderFile = file.resolve("below");
        try (NodeUnderTest node = serveIn(pathUnderFile)) {
            assertThat(node.exitStatus()).isEqualTo(1);
            assertThat(node.stderr())
                    .startsWith("coterie: data directory " + pathUnderFile + " cannot be used: ")
                    .doesNotContain("Exception");
        }
    }

    @Test
    @Tag("ci")
    void singleNodeWithADestroyedShardServesAndNamesTheLoss() throws IOException {
        Path data = directory.resolve("corrupt");
        try (NodeUnderTest node = serveIn(data)) {
            assertThat(node.nextLine()).startsWith("ready ");
            node.terminate();
            assertThat(node.exitStatus()).isZero();
        }
        Files.write(data.resolve("shard-0/data.mdb"), new byte[8192]);
        try (NodeUnderTest node = serveIn(data)) {
            ApiClient client = new ApiClient(node.nextLine().replace("ready ", ""));
            Await.until(
                    "the log names the loss",
                    () -> node.stderr().contains("has lost unknown keys"));
            assertThat(client.get("/v1/kv/b").status()).isEqualTo(503);
            assertThat(data.resolve("corrupt-shard-0-1/data.mdb")).exists();
            assertThat(node.stderr()).doesNotContain("Exception");
        }
    }

    private NodeUnderTest serveIn(Path data) {
        return NodeUnderTest.start(
                directory,
                "serve",
                "--id",
                "n1",
                "--data",
                data.toString(),
                "--cluster",
                "n1=127.0.0.1:" + NodeUnderTest.freePorts(1).getFirst());
    }

    @Test
    @Tag("ci")
    void usageErrorExitsWithTwoAndOccupiedPortExitsWithOne() {
        List<Integer> ports = NodeUnderTest.freePorts(1);
        try (NodeUnderTest noPort = serve(0, List.of(ports.getFirst()), "n1=127.0.0.1:0")) {
            assertThat(noPort.exitStatus()).isEqualTo(2);
            assertThat(noPort.stderr()).contains("--cluster", "port 0");
        }
        try (OccupiedPort occupied = new OccupiedPort();
                NodeUnderTest node =
                        serve(0, List.of(occupied.port()), "n1=127.0.0.1:" + ports.getFirst())) {
            assertThat(node.exitStatus()).isEqualTo(1);
            assertThat(node.stderr())
                    .contains("cannot listen for clients at 127.0.0.1:" + occupied.port());
        }
    }

    private record OccupiedPort(ServerSocket socket) implements AutoCloseable {
        OccupiedPort() {
            this(open());
        }

        private static ServerSocket open() {
            try {
                return new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        int port() {
            return socket.getLocalPort();
        }

        @Override
        public void close() {
            try {
                socket.close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}

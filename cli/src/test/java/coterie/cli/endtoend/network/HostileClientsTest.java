package coterie.cli.endtoend.network;

import static coterie.cli.endtoend.network.HostileClients.sends;
import static coterie.cli.endtoend.network.HostileClients.sendsOverTls;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.endtoend.network.HostileClients.Behavior;
import coterie.cli.monitor.MetricsScrape;
import coterie.cli.testkit.NodeUnderTest;
import coterie.cli.testkit.PartitionableCluster;
import coterie.cluster.transport.TestCertificateAuthority;
import coterie.ring.ports.TestPorts;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.LongStream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a node with a 256 MiB heap under 10,000 idle or hostile connections, so {@code ulimit -n}
 * must be higher than that. A normal client's requests must all succeed; their latency is reported.
 */
@Tag("long")
@Tag("load")
class HostileClientsTest {

    private static final int CONNECTIONS = 10_000;

    private static final String PUT_HEADERS = "PUT /v1/kv/b/x HTTP/1.1\r\nHost: x\r\n";
    private static final String LIVENESS_REQUEST = "GET /health/live HTTP/1.1\r\nHost: x\r\n\r\n";

    @TempDir private Path directory;

    @Test
    void normalClientIsServedAndMemoryIsReleasedAfterwards() throws Exception {
        Map<String, Behavior> behaviors = new LinkedHashMap<>();
        behaviors.put("idle", sends(LIVENESS_REQUEST));
        behaviors.put("slow headers", sends(PUT_HEADERS + "a:b\r\n".repeat(3_000)));
        behaviors.put(
                "slow headers after a request",
                sends(LIVENESS_REQUEST + PUT_HEADERS + "a:b\r\n".repeat(300)));
        behaviors.put(
                "slow bodies",
                sends(PUT_HEADERS + "a:b\r\n".repeat(1_000) + "Content-Length: 100\r\n\r\nx"));
        behaviors.put("large slow bodies", sends(PUT_HEADERS + "Content-Length: 1000000\r\n\r\nx"));
        behaviors.put("oversized", sends(PUT_HEADERS + "Content-Length: 99999999\r\n\r\nx"));
        behaviors.put(
                "smuggling",
                sends(PUT_HEADERS + "Content-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n"));
        behaviors.put(
                "half-closed",
                socket -> {
                    sends(PUT_HEADERS + "Content-Length: 100\r\n\r\nx").onConnect(socket);
                    socket.shutdownOutput();
                });
        behaviors.put(
                "deep pipelining", sends("GET /v1/kv/b/k HTTP/1.1\r\nHost: x\r\n\r\n".repeat(40)));
        try (PartitionableCluster cluster = new PartitionableCluster(directory, 1).startAll()) {
            assertServesDespite(behaviors, cluster, cluster.client(0), 160);
        }
    }

    @Test
    void normalClientIsServedAndMemoryIsReleasedAfterwardsWithTls() throws Exception {
        TestCertificateAuthority issuer = TestCertificateAuthority.named("nodes");
        X509Bundle nodeCertificate = issuer.issueCertificate("n1");
        Path ca = Files.writeString(directory.resolve("ca"), issuer.root().getCertificatePEM());
        Path cert =
                Files.writeString(
                        directory.resolve("cert"), nodeCertificate.getCertificatePathPEM());
        Path key = Files.writeString(directory.resolve("key"), nodeCertificate.getPrivateKeyPEM());
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(null, issuer.root().toTrustManagerFactory().getTrustManagers(), null);
        Map<String, Behavior> behaviors = new LinkedHashMap<>();
        behaviors.put("silent", _ -> {});
        behaviors.put("plain text", sends(LIVENESS_REQUEST));
        behaviors.put("incomplete ClientHello", sends(HostileClients.incompleteTlsRecord()));
        behaviors.put("ClientHello only", sends(HostileClients.clientHello(tls)));
        behaviors.put("idle", sendsOverTls(tls, "http/1.1", LIVENESS_REQUEST.getBytes(UTF_8)));
        behaviors.put(
                "slow HTTP/2 headers",
                sendsOverTls(tls, "h2", HostileClients.incompleteHttp2Headers()));
        try (PartitionableCluster cluster =
                new PartitionableCluster(
                                directory,
                                1,
                                "--connections.idle-timeout=1h",
                                "--tls.cert=" + cert,
                                "--tls.key=" + key,
                                "--tls.ca=" + ca)
                        .startAll()) {
            String url = cluster.url(0).replace("http:", "https:");
            assertServesDespite(
                    behaviors,
                    cluster,
                    new ApiClient(ApiClient.builder(url).trust(ca).build()),
                    200);
        }
    }

    private static void assertServesDespite(
            Map<String, Behavior> behaviors,
            PartitionableCluster cluster,
            ApiClient client,
            long maxHeapMiB)
            throws IOException {
        NodeUnderTest node = Objects.requireNonNull(cluster.process(0));
        client.request("PUT", "/v1/kv/b/k", Map.of(), new byte[100]).requireSuccess();
        long baselineMicros = LongStream.generate(() -> medianMicros(client)).limit(6).toArray()[5];
        NodeUnderTest.Footprint before = node.footprint();
        System.out.println("baseline: " + baselineMicros + " us, " + before);
        for (Map.Entry<String, Behavior> behavior : behaviors.entrySet()) {
            List<Socket> sockets = new ArrayList<>();
            try {
                while (sockets.size() < CONNECTIONS) {
                    sockets.add(connect(URI.create(cluster.url(0)).getPort()));
                    try {
                        behavior.getValue().onConnect(sockets.getLast());
                    } catch (SocketException | SSLException _) {
                        // The node is allowed to close hostile connections.
                    }
                }
                long loadedMicros = medianMicros(client);
                NodeUnderTest.Footprint loadedFootprint = node.footprint();
                System.out.println(
                        behavior.getKey() + ": " + loadedMicros + " us, " + loadedFootprint);
                assertThat(loadedFootprint.liveHeapMiB())
                        .as(behavior.getKey())
                        .isLessThan(maxHeapMiB);
            } finally {
                for (Socket socket : sockets) {
                    socket.close();
                }
            }
            PartitionableCluster.await(
                    "the connections are released", () -> sumOfResourceGauges(client) < 5);
        }
        NodeUnderTest.Footprint after = node.footprint();
        System.out.println("afterwards: " + after);
        assertThat(after.liveHeapMiB()).isLessThan(before.liveHeapMiB() + 16);
    }

    /** Uses a different source address from the normal client. */
    private static Socket connect(int port) throws IOException {
        Socket socket =
                new Socket(InetAddress.getLoopbackAddress(), port, TestPorts.loopback(2), 0);
        socket.setSoLinger(true, 0);
        socket.setTcpNoDelay(true);
        return socket;
    }

    private static double sumOfResourceGauges(ApiClient client) {
        return MetricsScrape.of(new String(client.get("/metrics").body(), UTF_8))
                .sum("coterie_http_(connections|held_bytes|requests_running)", "");
    }

    private static long medianMicros(ApiClient client) {
        return LongStream.generate(
                        () -> {
                            long startNanos = System.nanoTime();
                            client.get("/v1/kv/b/k").requireSuccess();
                            return (System.nanoTime() - startNanos) / 1_000;
                        })
                .limit(4_000)
                .sorted()
                .toArray()[2_000];
    }
}

package coterie.cli.endtoend.network;

import static coterie.cli.endtoend.network.Crowd.secured;
import static coterie.cli.endtoend.network.Crowd.sends;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.endtoend.network.Crowd.Kind;
import coterie.cli.monitor.Scrape;
import coterie.cli.testkit.NodeUnderTest;
import coterie.cli.testkit.PartitionableCluster;
import coterie.replication.transport.Authority;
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
 * A node with a heap of 256 MiB among 10,000 connections that are idle, or hostile. It needs {@code
 * ulimit -n} above that. Another client's requests must all succeed; their latency is reported.
 */
@Tag("long")
@Tag("load")
class CrowdTest {

    private static final int CROWD = 10_000;

    private static final String HEAD = "PUT /v1/kv/b/x HTTP/1.1\r\nHost: x\r\n";
    private static final String LIVE = "GET /health/live HTTP/1.1\r\nHost: x\r\n\r\n";

    @TempDir private Path directory;

    @Test
    void anotherClientIsServedAndMemoryComesBack() throws Exception {
        Map<String, Kind> kinds = new LinkedHashMap<>();
        kinds.put("idle", sends(LIVE));
        kinds.put("slow heads", sends(HEAD + "a:b\r\n".repeat(3_000)));
        kinds.put("slow heads behind a request", sends(LIVE + HEAD + "a:b\r\n".repeat(300)));
        kinds.put(
                "slow bodies",
                sends(HEAD + "a:b\r\n".repeat(1_000) + "Content-Length: 100\r\n\r\nx"));
        kinds.put("large slow bodies", sends(HEAD + "Content-Length: 1000000\r\n\r\nx"));
        kinds.put("oversized", sends(HEAD + "Content-Length: 99999999\r\n\r\nx"));
        kinds.put(
                "smuggling",
                sends(HEAD + "Content-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n"));
        kinds.put(
                "half-closed",
                socket -> {
                    sends(HEAD + "Content-Length: 100\r\n\r\nx").begin(socket);
                    socket.shutdownOutput();
                });
        kinds.put("far ahead", sends("GET /v1/kv/b/k HTTP/1.1\r\nHost: x\r\n\r\n".repeat(40)));
        try (PartitionableCluster cluster = new PartitionableCluster(directory, 1).startAll()) {
            bears(kinds, cluster, cluster.client(0), 160);
        }
    }

    @Test
    void theSameHoldsOnAPortWithTls() throws Exception {
        Authority authority = Authority.named("nodes");
        X509Bundle own = authority.sign("n1");
        Path ca = Files.writeString(directory.resolve("ca"), authority.own().getCertificatePEM());
        Path cert = Files.writeString(directory.resolve("cert"), own.getCertificatePathPEM());
        Path key = Files.writeString(directory.resolve("key"), own.getPrivateKeyPEM());
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(null, authority.own().toTrustManagerFactory().getTrustManagers(), null);
        Map<String, Kind> kinds = new LinkedHashMap<>();
        kinds.put("silent", _ -> {});
        kinds.put("plain text", sends(LIVE));
        kinds.put("slow hellos", sends(Crowd.unfinishedRecord()));
        kinds.put("hellos alone", sends(Crowd.hello(tls)));
        kinds.put("idle", secured(tls, "http/1.1", LIVE.getBytes(UTF_8)));
        kinds.put("slow heads of HTTP/2", secured(tls, "h2", Crowd.unfinishedHead()));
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
            bears(kinds, cluster, new ApiClient(ApiClient.builder(url).trust(ca).build()), 200);
        }
    }

    private static void bears(
            Map<String, Kind> kinds,
            PartitionableCluster cluster,
            ApiClient client,
            long maxHeapMiB)
            throws IOException {
        NodeUnderTest node = Objects.requireNonNull(cluster.process(0));
        client.request("PUT", "/v1/kv/b/k", Map.of(), new byte[100]).successful();
        long usual = LongStream.generate(() -> medianMicros(client)).limit(6).toArray()[5];
        NodeUnderTest.Footprint before = node.footprint();
        System.out.println("alone: " + usual + " us, " + before);
        for (Map.Entry<String, Kind> kind : kinds.entrySet()) {
            List<Socket> crowd = new ArrayList<>();
            try {
                while (crowd.size() < CROWD) {
                    crowd.add(connect(URI.create(cluster.url(0)).getPort()));
                    try {
                        kind.getValue().begin(crowd.getLast());
                    } catch (SocketException | SSLException _) {
                        // The node may cut off those of the crowd, and nobody else.
                    }
                }
                long among = medianMicros(client);
                NodeUnderTest.Footprint held = node.footprint();
                System.out.println(kind.getKey() + ": " + among + " us, " + held);
                assertThat(held.liveHeapMiB()).as(kind.getKey()).isLessThan(maxHeapMiB);
            } finally {
                for (Socket one : crowd) {
                    one.close();
                }
            }
            PartitionableCluster.await("they are gone", () -> inUse(client) < 5);
        }
        NodeUnderTest.Footprint after = node.footprint();
        System.out.println("afterwards: " + after);
        assertThat(after.liveHeapMiB()).isLessThan(before.liveHeapMiB() + 16);
    }

    /** From another address than the client that is measured. */
    private static Socket connect(int port) throws IOException {
        Socket socket =
                new Socket(
                        InetAddress.getLoopbackAddress(),
                        port,
                        InetAddress.ofLiteral("127.0.0.2"),
                        0);
        socket.setSoLinger(true, 0);
        socket.setTcpNoDelay(true);
        return socket;
    }

    private static double inUse(ApiClient client) {
        return Scrape.of(new String(client.get("/metrics").body(), UTF_8))
                .sum("coterie_http_(connections|held_bytes|requests_running)", "");
    }

    private static long medianMicros(ApiClient client) {
        return LongStream.generate(
                        () -> {
                            long begun = System.nanoTime();
                            client.get("/v1/kv/b/k").successful();
                            return (System.nanoTime() - begun) / 1_000;
                        })
                .limit(4_000)
                .sorted()
                .toArray()[2_000];
    }
}

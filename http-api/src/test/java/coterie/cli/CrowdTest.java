package coterie.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A node with a heap of 256 MiB among 10,000 connections that are idle, or hostile. It needs {@code
 * ulimit -n} above that.
 */
@Tag("long")
class CrowdTest {

    private static final int CROWD = 10_000;

    private static final String HEAD = "PUT /v1/kv/b/x HTTP/1.1\r\nHost: x\r\n";

    @Test
    void anotherClientIsServedAsBeforeAndMemoryComesBack(@TempDir Path folder) throws Exception {
        Map<String, String> kinds = new LinkedHashMap<>();
        kinds.put("idle", "GET /health/live HTTP/1.1\r\nHost: x\r\n\r\n");
        kinds.put("slow heads", HEAD + "a:b\r\n".repeat(3_000));
        kinds.put("slow heads behind a request", kinds.get("idle") + HEAD + "a:b\r\n".repeat(300));
        kinds.put("slow bodies", HEAD + "a:b\r\n".repeat(1_000) + "Content-Length: 100\r\n\r\nx");
        kinds.put("large slow bodies", HEAD + "Content-Length: 1000000\r\n\r\nx");
        kinds.put("oversized", HEAD + "Content-Length: 99999999\r\n\r\nx");
        kinds.put("smuggling", HEAD + "Content-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n");
        kinds.put("half-closed", HEAD + "Content-Length: 100\r\n\r\nx");
        kinds.put("far ahead", "GET /v1/kv/b/k HTTP/1.1\r\nHost: x\r\n\r\n".repeat(40));
        try (ProcessCluster cluster = new ProcessCluster(folder, 1).startAll()) {
            NodeUnderTest node = Objects.requireNonNull(cluster.process(0));
            cluster.client(0).request("PUT", "/v1/kv/b/k", Map.of(), new byte[100]).successful();
            long usual = LongStream.generate(() -> medianMicros(cluster)).limit(6).toArray()[5];
            NodeUnderTest.Footprint before = node.footprint();
            System.out.println("alone: " + usual + " us, " + before);
            for (Map.Entry<String, String> kind : kinds.entrySet()) {
                List<Socket> crowd = new ArrayList<>();
                try {
                    while (crowd.size() < CROWD) {
                        crowd.add(
                                new Socket(
                                        InetAddress.getLoopbackAddress(),
                                        URI.create(cluster.url(0)).getPort(),
                                        InetAddress.ofLiteral("127.0.0.2"),
                                        0));
                        crowd.getLast().setSoLinger(true, 0);
                        crowd.getLast().getOutputStream().write(kind.getValue().getBytes(UTF_8));
                        if (kind.getKey().equals("half-closed")) {
                            crowd.getLast().shutdownOutput();
                        }
                    }
                    long among = medianMicros(cluster);
                    NodeUnderTest.Footprint held = node.footprint();
                    System.out.println(kind.getKey() + ": " + among + " us, " + held);
                    assertThat(among).as(kind.getKey()).isLessThan(3 * usual);
                    assertThat(held.liveHeapMiB()).as(kind.getKey()).isLessThan(160);
                } finally {
                    for (Socket one : crowd) {
                        one.close();
                    }
                }
                ProcessCluster.await(
                        "they are gone",
                        () ->
                                Scrape.of(
                                                        new String(
                                                                cluster.client(0)
                                                                        .get("/metrics")
                                                                        .body(),
                                                                UTF_8))
                                                .sum(
                                                        "coterie_http_(connections|held_bytes|requests_running)",
                                                        "")
                                        < 5);
            }
            NodeUnderTest.Footprint after = node.footprint();
            System.out.println("afterwards: " + after);
            assertThat(after.liveHeapMiB()).isLessThan(before.liveHeapMiB() + 16);
        }
    }

    private static long medianMicros(ProcessCluster cluster) {
        ApiClient client = cluster.client(0);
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

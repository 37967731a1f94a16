package coterie.cli.endtoend.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.EmbeddedCluster;
import coterie.config.SettingSources;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Bounds the socket writes and syncs of a batch of 100 keys on three nodes, to a tenth of those of
 * single requests. These need 200 socket writes to read the keys, and 400 with 300 syncs to write
 * them.
 */
@Tag("ci")
class BatchCostTest {

    private static final int KEYS = 100;
    private static final int MAX_BATCHES = 300;
    private static final String SOCKET_WRITES = "coterie_peer_writes_total";
    private static final String SYNCS = "coterie_storage_commits_total";

    @Test
    void theKeysOfABatchShareSocketWritesAndSyncs(@TempDir Path directory) throws Exception {
        try (EmbeddedCluster cluster = new EmbeddedCluster(directory, 3, new SettingSources())) {
            cluster.awaitClusterId().awaitSafe();
            String put = "\"op\":\"put\",\"overwrite\":true,\"text\":\"v\"";

            assertAtMost(cluster, put, SYNCS, 30);
            assertAtMost(cluster, put, SOCKET_WRITES, 40);
            assertAtMost(cluster, "\"op\":\"get\"", SOCKET_WRITES, 20);
        }
    }

    /** Takes the lowest sample, because hedging and background work only add to the count. */
    private static void assertAtMost(
            EmbeddedCluster cluster, String fields, String metric, long limit) {
        byte[] batch =
                IntStream.range(0, KEYS)
                        .mapToObj(key ->
                                "{\"bucket\":\"b\",\"key\":\"" + key + "\"," + fields + "}\n")
                        .collect(Collectors.joining())
                        .getBytes(UTF_8);
        Map<String, String> headers =
                Map.of("Content-Type", "application/x-ndjson", "Coterie-W", "3");
        long least = Long.MAX_VALUE;
        for (int sent = 0; sent < MAX_BATCHES && least > limit; sent++) {
            long before = sum(cluster, metric);
            byte[] results = cluster.api(0).request("POST", "/v1/batch", headers, batch).body();
            least = Math.min(least, sum(cluster, metric) - before);
            assertThat(new String(results, UTF_8).lines())
                    .hasSize(KEYS)
                    .allMatch(line -> line.startsWith("{\"status\":20"));
        }
        assertThat(least).as(metric + " for " + fields).isBetween(2L, limit);
    }

    private static long sum(EmbeddedCluster cluster, String metric) {
        return IntStream.range(0, 3)
                .mapToObj(node -> new String(cluster.api(node).get("/metrics").body(), UTF_8))
                .flatMap(String::lines)
                .filter(line -> line.startsWith(metric))
                .mapToLong(line -> (long) Double.parseDouble(line.replaceFirst(".* ", "")))
                .sum();
    }
}

package coterie.cli.endtoend.features;

import static coterie.cli.testkit.PartitionableCluster.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.api.RequestException;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.cli.testkit.PartitionableCluster;
import coterie.config.SettingSources;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A counter with a limit on node processes that are killed, and in their copies. */
@Tag("long")
@Tag("end-to-end")
class CounterProcessesTest {

    private static final int NODES = 3;
    private static final int LIMIT = 1_000;
    private static final int REQUESTS_PER_KILL = 400;
    private static final String REFUSED = "refused";
    private static final String FEED = "/v1/changes/limits?strong=true&wait=30s&since=";

    @TempDir private Path directory;

    private final AtomicInteger responses = new AtomicInteger();

    /** Sends an increment to one node after the other, until its outcome is known. */
    private String increment(List<ApiClient> nodes, int firstNode, int id) {
        byte[] body = ("{\"increment\":1,\"maximum\":" + LIMIT + "}").getBytes(UTF_8);
        Map<String, String> headers = Map.of("Coterie-Request-Id", "r" + id, "Coterie-TTL", "1h");
        for (int node = firstNode; node < firstNode + 100; node++) {
            try {
                ApiClient.ApiResponse response =
                        nodes.get(node % NODES)
                                .request("POST", "/v1/strong/limits/ann", headers, body);
                if (response.status() < 429) {
                    responses.incrementAndGet();
                    String text = new String(response.body(), UTF_8);
                    return text.contains(":out-of-range") ? REFUSED : text;
                }
            } catch (RequestException _) {
                // The node has been killed.
            }
        }
        throw new AssertionError("request " + id + " has no outcome");
    }

    private List<String> sendEachRequestTwiceUnderKills(PartitionableCluster cluster)
            throws Exception {
        List<ApiClient> nodes = IntStream.range(0, NODES).mapToObj(cluster::client).toList();
        List<Future<String>> sent = new ArrayList<>();
        List<String> results = new ArrayList<>();
        try (ExecutorService threads = Executors.newFixedThreadPool(16)) {
            for (int victim = 0; victim < NODES; victim++) {
                int killAt = sent.size() + REQUESTS_PER_KILL / 2;
                for (int i = 0; i < 2 * REQUESTS_PER_KILL; i++) {
                    int number = sent.size();
                    sent.add(threads.submit(() -> increment(nodes, number, number / 2)));
                }
                await("some requests have ended", () -> responses.get() >= killAt);
                cluster.kill(victim);
                cluster.start(victim);
            }
            for (int i = 0; i < sent.size(); i += 2) {
                assertThat(sent.get(i + 1).get()).isEqualTo(sent.get(i).get());
                results.add(sent.get(i).get());
            }
        }
        return results;
    }

    private static String run(String url, String... arguments) {
        CliResult result =
                CliResult.run(
                        Stream.concat(Stream.of(arguments), Stream.of("--url", url))
                                .toArray(String[]::new));
        assertThat(result.status()).as(result.err()).isZero();
        return result.out();
    }

    @Test
    void limitAdmitsExactlyItsMaximumAndTheCounterIsInEveryCopy() throws Exception {
        String backup = directory.resolve("backup").toString();
        String cursor;
        try (PartitionableCluster cluster = new PartitionableCluster(directory, NODES).startAll()) {
            run(cluster.url(0), "bucket", "limits", "--changes", "1h");

            assertThat(sendEachRequestTwiceUnderKills(cluster))
                    .filteredOn(result -> !result.equals(REFUSED))
                    .containsExactlyInAnyOrderElementsOf(
                            IntStream.rangeClosed(1, LIMIT).mapToObj(Integer::toString).toList());

            assertThat(run(cluster.url(1), "export", "limits"))
                    .contains("\"json\":1000", "expiresAt");
            var page = cluster.client(2).get(FEED + "start").json();
            assertThat(page.path("events").toString()).contains("\"json\":1000");
            cursor = page.path("cursor").asString();
            run(cluster.url(0), "backup-all", backup);
        }
        try (EmbeddedCluster restored =
                new EmbeddedCluster(directory.resolve("restored"), 1, new SettingSources())
                        .awaitClusterId()) {
            run(restored.url(0), "restore-all", backup);

            assertThat(run(restored.url(0), "increment", "limits", "ann", "-1")).isEqualTo("999\n");
            assertThat(restored.api(0).get(FEED + cursor).status()).isEqualTo(410);
        }
    }
}

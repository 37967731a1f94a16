package coterie.cli.endtoend.features;

import static coterie.cli.testkit.PartitionableCluster.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.InterruptingProxy;
import coterie.cli.api.ApiClient;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.config.Setting;
import coterie.config.SettingSources;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** What {@code status --without} and {@code staleness} say about a real cluster of five. */
class ChoosingQuorumsEndToEndTest {

    private static final int NODES = 5;
    private static final int PARTITIONS = 8;
    private static final Map<String, List<String>> BUCKETS =
            Map.of(
                    "current", List.of("--quorum=strict"),
                    "cheap", List.of("--quorum=strict", "--r=1", "--w=3"),
                    "pair", List.of("--n=2", "--r=1", "--w=2"),
                    "wide", List.of("--n=5", "--r=3", "--w=4"));

    @TempDir private static Path directory;
    @AutoClose private static EmbeddedCluster cluster;

    /** For each row of the forecast, the path of one key in each partition. */
    private static final Map<String, List<String>> paths = new TreeMap<>();

    @BeforeAll
    static void start() throws Exception {
        SettingSources settings =
                new SettingSources()
                        .flag(Setting.PARTITIONS, String.valueOf(PARTITIONS))
                        .flag(Setting.READS_CHECK_PERCENT, "100");
        cluster = new EmbeddedCluster(directory, NODES, settings).awaitClusterId();
        BUCKETS.forEach((bucket, options) -> {
            List<String> arguments = new ArrayList<>(List.of("bucket", bucket));
            arguments.addAll(options);
            cluster.run(0, arguments.toArray()).assertSuccess();
            paths.put(bucket, keyInEachPartition("kv", bucket));
        });
        paths.put("default", keyInEachPartition("kv", "plain"));
        paths.put("strong", keyInEachPartition("strong", "accounts"));
        paths.values()
                .forEach(keys ->
                        keys.forEach(path -> await("the first write", () -> write(0, path))));
        cluster.awaitSafe();
    }

    private static List<String> keyInEachPartition(String keySpace, String bucket) {
        Map<Integer, String> byPartition = new TreeMap<>();
        for (int i = 0; byPartition.size() < PARTITIONS; i++) {
            JsonNode list =
                    cluster.api(0)
                            .getJson("/v1/cluster/preference-list?bucket=" + bucket + "&key=k" + i);
            byPartition.putIfAbsent(
                    list.get("partition").asInt(), "/v1/" + keySpace + "/" + bucket + "/k" + i);
        }
        return List.copyOf(byPartition.values());
    }

    private static ApiClient api(int node) {
        return cluster.api(node).withHeader(ApiClient.TIMEOUT_HEADER, "500");
    }

    private static boolean write(int node, String path) {
        Map<String, String> headers =
                path.contains("/kv/") ? Map.of("Coterie-Overwrite", "true") : Map.of();
        return api(node).request("PUT", path, headers, "v".getBytes(UTF_8)).status() < 300;
    }

    /** The percentages of the keys whose reads, and whose writes, fail. */
    private static List<Double> observe(int node, List<String> keys) {
        return List.of(
                percent(keys, path -> api(node).get(path).status() > 300),
                percent(keys, path -> !write(node, path)));
    }

    private static double percent(List<String> keys, Predicate<String> fails) {
        return 100.0 * keys.stream().filter(fails).count() / keys.size();
    }

    private static void assertForecastComesTrue(int first, int second) throws Exception {
        String ids = "n" + (first + 1) + ",n" + (second + 1);
        int node =
                IntStream.range(0, NODES)
                        .filter(i -> i != first && i != second)
                        .findFirst()
                        .orElseThrow();
        JsonNode forecast = cluster.api(node).getJson("/v1/cluster/availability?without=" + ids);
        assertThat(forecast.get("keys")).hasSize(paths.size());
        cluster.kill(first);
        cluster.kill(second);
        try {
            await(
                    "both are down",
                    () -> api(node).getJson("/v1/cluster/availability").get("down").size() == 2);
            for (JsonNode row : forecast.get("keys")) {
                String name = row.get(row.get("bucket").isNull() ? "scope" : "bucket").asString();
                List<Double> expected =
                        List.of(
                                row.at("/reads/stoppedPercent").asDouble(),
                                row.at("/writes/stoppedPercent").asDouble());
                await(
                        name + " has " + expected + " without " + ids,
                        () -> observe(node, paths.get(name)).equals(expected));
            }
            assertThat(cluster.run(node, "status").assertSuccess())
                    .containsPattern(
                            "availability: Writes fail for 100% of the keys, because .*'wide'");
        } finally {
            cluster.start(first);
            cluster.start(second);
            cluster.awaitSafe();
        }
    }

    @Test
    @Tag("ci")
    void statusWarnsOfAFailureAndPredictsItsEffect() throws Exception {
        assertThat(cluster.run(0, "status").assertSuccess())
                .startsWith("health: safe")
                .containsPattern(
                        "availability: The failure of any one of n.* would stop writes: the bucket 'cheap'.");
        CliResult result = cluster.run(0, "status", "--without", "n2");
        assertThat(result.status()).isEqualTo(1);
        assertThat(result.out())
                .contains("without n2: 4 of 5 voters run")
                .containsPattern("cheap +3 +1 +3 +strict +0% +[\\d.]+% +too few primaries run")
                .containsPattern("\\(strong\\) +3 +2 +2 +strict +0% +0% +-");

        assertForecastComesTrue(0, 1);
    }

    @Test
    @Tag("ci")
    void statusSaysIfItCouldNotGetTheForecast() throws Exception {
        try (InterruptingProxy proxy =
                new InterruptingProxy(
                        cluster.api(0), 500, request -> request.contains("/availability"))) {
            assertThat(CliResult.run("status", "--url", proxy.url()).assertSuccess())
                    .contains("availability: unknown: ", "n5");
        }
    }

    @Test
    @Tag("long")
    @Tag("end-to-end")
    @Timeout(900)
    void forecastComesTrueForEveryPairOfNodes() throws Exception {
        for (int first = 0; first < NODES; first++) {
            for (int second = first + 1; second < NODES; second++) {
                assertForecastComesTrue(first, second);
            }
        }
    }

    @Test
    @Tag("ci")
    void stalenessShowsTheCheckedReadsAndTheirTrials() {
        cluster.api(0)
                .request(
                        "PUT", "/v1/kv/prices/tea", Map.of("Coterie-W", "all"), "4".getBytes(UTF_8))
                .requireSuccess();
        for (int i = 0; i < 20; i++) {
            cluster.api(i % NODES).get("/v1/kv/prices/tea").requireSuccess();
        }

        await(
                "all checks are counted",
                () ->
                        cluster.run(0, "staleness")
                                .assertSuccess()
                                .matches("(?s).*prices +2 +1 \\(trial\\) +20 +0 .*"));
        assertThat(cluster.run(0, "staleness").assertSuccess())
                .startsWith("last 15 minutes, 100% of reads")
                .containsPattern("prices +2 +2 \\(as sent\\) +20 +0 ")
                .containsPattern(
                        "further reads needed to show 99% fresh: .*\\d+ in prices with R = 1 \\(trial\\)");
    }
}

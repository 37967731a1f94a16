package coterie.cli.endtoend.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import coterie.cli.api.ApiClient;
import coterie.cli.testkit.Browser;
import coterie.cli.testkit.PartitionableCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Measures the web console's render time and CPU overhead, and checks its quorum advisor against
 * the stale reads that clients observe. Each node runs in its own process. The measurements need an
 * otherwise idle machine.
 */
@Tag("long")
@Tag("load")
class ConsoleOverheadTest {

    private static final int SAMPLE_SECONDS = 30;

    /**
     * Returns CPU usage in percent of a core. Takes the median of three samples, because of JIT
     * warm-up.
     */
    private static double cpuPercent(PartitionableCluster cluster) {
        ProcessHandle node =
                ProcessHandle.of(cluster.getJson(0, "/v1/node").get("pid").asLong()).orElseThrow();
        return DoubleStream.generate(
                        () -> {
                            Duration before = node.info().totalCpuDuration().orElseThrow();
                            long startNanos = System.nanoTime();
                            PartitionableCluster.await(
                                    "the sampling period is over",
                                    () ->
                                            System.nanoTime() - startNanos
                                                    > TimeUnit.SECONDS.toNanos(SAMPLE_SECONDS));
                            return 100.0
                                    * node.info()
                                            .totalCpuDuration()
                                            .orElseThrow()
                                            .minus(before)
                                            .toNanos()
                                    / (System.nanoTime() - startNanos);
                        })
                .limit(3)
                .sorted()
                .toArray()[1];
    }

    @Test
    void reportsTimeToFirstRenderAndNodeCpuUsage(@TempDir Path directory) {
        try (PartitionableCluster cluster =
                new PartitionableCluster(directory, 3, "--partitions", "64").startAll()) {
            double cpuWithoutConsole = cpuPercent(cluster);
            try (Browser browser = new Browser()) {
                browser.open(cluster.url(0));
                browser.awaitText("3 replicas, all healthy");
                long drawnMillis =
                        (Long)
                                Objects.requireNonNull(
                                        browser.runScript(
                                                "return performance.getEntriesByName('drawn')[0].startTime | 0"));
                double cpuWithConsole = cpuPercent(cluster);

                System.out.printf(
                        Locale.ROOT,
                        "drawn after %d ms; %.2f %% of a core idle, %.2f %% with the console%n",
                        drawnMillis,
                        cpuWithoutConsole,
                        cpuWithConsole);
            }
        }
    }

    @Test
    void observedStaleReadsAgreeWithAdvisorPrediction(@TempDir Path directory) {
        int pairs = 3_000;
        SplittableRandom random = new SplittableRandom(1);
        try (PartitionableCluster cluster = new PartitionableCluster(directory, 3).startAll()) {
            List<ApiClient> nodes = IntStream.range(0, 3).mapToObj(cluster::client).toList();
            int stale = 0;
            for (int pair = 0; pair < pairs; pair++) {
                String key = "/v1/kv/b/" + pair;
                nodes.get(random.nextInt(3))
                        .request("PUT", key, Map.of("Coterie-W", "1"), new byte[1_024])
                        .requireSuccess();
                stale +=
                        nodes.get(random.nextInt(3))
                                                .request("GET", key, Map.of("Coterie-R", "1"), null)
                                                .status()
                                        == 404
                                ? 1
                                : 0;
            }

            JsonNode setting = cluster.getJson(0, "/v1/advice").at("/settings/0");
            double predicted = setting.at("/check/predictedPercent").asDouble();
            System.out.printf(
                    Locale.ROOT, "%s; clients: %.1f %%%n", setting, 100.0 * stale / pairs);
            assertThat(setting.at("/check/sampledPercent").asDouble())
                    .isPositive()
                    .isCloseTo(predicted, within(12.0));
            assertThat(100.0 * stale / pairs)
                    .isLessThan(setting.get("stalePercent").asDouble() + 5);
        }
    }
}

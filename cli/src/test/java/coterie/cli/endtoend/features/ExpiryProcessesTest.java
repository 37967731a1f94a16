package coterie.cli.endtoend.features;

import static coterie.cli.testkit.PartitionableCluster.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.testkit.PartitionableCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Expiry times and the expiry index survive {@code kill -9} of all nodes. */
@Tag("long")
@Tag("end-to-end")
class ExpiryProcessesTest {
    private static final List<String> KEY_SPACE_PATHS = List.of("/v1/kv/b/", "/v1/strong/b/");

    @TempDir private Path directory;

    @Test
    void valuesThatExpireAroundACrashAreFreedAndOthersKeepTheirExpiry() {
        try (PartitionableCluster cluster =
                new PartitionableCluster(directory, 2, "--partitions=8").startAll()) {
            ApiClient api = cluster.client(0);
            for (String keySpacePath : KEY_SPACE_PATHS) {
                await(
                        "the write succeeds",
                        () ->
                                api.request(
                                                        "PUT",
                                                        keySpacePath + "late",
                                                        Map.of(
                                                                "Coterie-Expires",
                                                                "2100-01-01T00:00:00Z"),
                                                        new byte[1])
                                                .status()
                                        == 204);
                await(
                        "the write succeeds",
                        () ->
                                api.request(
                                                        "PUT",
                                                        keySpacePath + "soon",
                                                        Map.of("Coterie-TTL", "1s"),
                                                        new byte[1])
                                                .status()
                                        == 204);
            }
            cluster.kill(0);
            cluster.kill(1);
            cluster.startAll();

            for (int node = 0; node < 2; node++) {
                ApiClient restarted = cluster.client(node);
                await(
                        "the ordinary value is freed",
                        () -> metrics(restarted).contains("event=\"record-expired\"} 1"));
                assertThat(metrics(restarted)).doesNotContain("coterie_clock_age_seconds NaN");
            }
            await(
                    "the strong value is freed",
                    () ->
                            (metrics(api) + metrics(cluster.client(1)))
                                    .contains("event=\"register-expired\"} 1"));
            for (String keySpacePath : KEY_SPACE_PATHS) {
                assertThat(api.get(keySpacePath + "soon").status()).isEqualTo(404);
                assertThat(api.get(keySpacePath + "late").expires())
                        .isEqualTo("2100-01-01T00:00:00.000Z");
            }
        }
    }

    private static String metrics(ApiClient api) {
        return new String(api.get("/metrics").body(), UTF_8);
    }
}

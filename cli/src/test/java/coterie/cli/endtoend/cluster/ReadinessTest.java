package coterie.cli.endtoend.cluster;

import static coterie.cli.testkit.PartitionableCluster.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.api.UnreachableException;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.PartitionableCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A real node is ready exactly when requests with the default settings succeed. */
@Tag("ci")
class ReadinessTest {
    private static final String KEY = "/v1/kv/b/k";

    @TempDir private Path directory;

    @Test
    void newClusterNamesTheInitialMemberThatHasNeverStarted() {
        try (PartitionableCluster cluster = new PartitionableCluster(directory, 3)) {
            cluster.launch(0);
            cluster.launch(1);
            await("n1 names n3", () -> readiness(cluster, 0).contains("initial members [n3]"));
            await("a write names n3", () -> text(put(cluster, 0)).contains("initial members [n3]"));

            cluster.launch(2);

            for (int node = 0; node < 3; node++) {
                assertThat(requireNonNull(cluster.process(node)).nextLine()).startsWith("ready ");
                assertThat(put(cluster, node).status()).isEqualTo(204);
                assertThat(cluster.client(node).get(KEY).status()).isIn(200, 300);
                assertThat(cluster.getJson(node, "/v1/buckets/b").path("quorum").asString())
                        .isEqualTo("strict");
            }
        }
    }

    @Test
    void nodeThatIsCutOffIsReadyOnlyForASloppyBucket() {
        try (PartitionableCluster cluster = new PartitionableCluster(directory, 3).startAll()) {
            cluster.isolateFirstNodes(1);
            await("n1 names the others", () -> readiness(cluster, 0).contains("[n2, n3]"));
            ApiClient.ApiResponse rejected = put(cluster, 0);
            assertThat(rejected.status()).isEqualTo(503);
            assertThat(text(rejected)).contains("n2", "n3");
            for (int node : List.of(1, 2)) {
                await("the majority serves", () -> put(cluster, node).status() == 204);
                await("the majority is ready", () -> isReady(cluster, node));
            }

            cluster.heal();
            await("n1 is ready again", () -> isReady(cluster, 0));
            await(
                    "the bucket is sloppy",
                    () ->
                            CliResult.run(
                                                    "bucket",
                                                    "carts",
                                                    "--quorum=sloppy",
                                                    "--url",
                                                    cluster.url(0))
                                            .status()
                                    == 0);
            cluster.isolateFirstNodes(1);
            await(
                    "n1 is cut off",
                    () ->
                            "cut-off"
                                    .equals(
                                            cluster.client(0)
                                                    .get("/health/ready")
                                                    .header("Coterie-Health")));

            assertThat(isReady(cluster, 0)).isTrue();
        }
    }

    private static ApiClient.ApiResponse put(PartitionableCluster cluster, int node) {
        return cluster.client(node).request("PUT", KEY, Map.of(), new byte[1]);
    }

    private static boolean isReady(PartitionableCluster cluster, int node) {
        return cluster.client(node).get("/health/ready").status() == 200;
    }

    /** Empty while the node does not listen yet. */
    private static String readiness(PartitionableCluster cluster, int node) {
        try {
            return text(cluster.client(node).get("/health/ready"));
        } catch (UnreachableException _) {
            return "";
        }
    }

    private static String text(ApiClient.ApiResponse response) {
        return new String(response.body(), UTF_8);
    }
}

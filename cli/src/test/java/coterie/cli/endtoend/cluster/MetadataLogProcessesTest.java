package coterie.cli.endtoend.cluster;

import static coterie.cli.testkit.PartitionableCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.testkit.PartitionableCluster;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests the replication of cluster metadata between node processes. */
@Tag("ci")
class MetadataLogProcessesTest {

    private static final String PATH = "/v1/buckets/carts";

    @TempDir private Path directory;

    private static ApiClient.ApiResponse setReplicaCount(
            PartitionableCluster cluster, int node, int n, int timeoutMillis) {
        byte[] body = ("{\"n\":" + n + ",\"w\":1}").getBytes(StandardCharsets.UTF_8);
        Map<String, String> headers = Map.of("Coterie-Timeout-Ms", Integer.toString(timeoutMillis));
        return cluster.client(node).request("PUT", PATH, headers, body);
    }

    private static void awaitReplicaCount(PartitionableCluster cluster, int node, int n) {
        await(
                "node " + node + " knows of n=" + n,
                () -> cluster.getJson(node, PATH).path("n").asInt() == n);
    }

    @Test
    void bucketPropertiesReachAllNodesSurviveCrashesAndNeedMajorityToChange() {
        try (PartitionableCluster cluster = new PartitionableCluster(directory, 3).startAll()) {
            assertThat(setReplicaCount(cluster, 0, 2, 60_000).status()).isEqualTo(200);
            awaitReplicaCount(cluster, 2, 2);
            await(
                    "the metadata has all HTTP addresses",
                    () -> listsLeaderVotersAndAddresses(cluster));
            for (int node = 0; node < 3; node++) {
                cluster.kill(node);
            }
            cluster.startAll();
            for (int node = 0; node < 3; node++) {
                awaitReplicaCount(cluster, node, 2);
            }
            assertThat(setReplicaCount(cluster, 1, 3, 60_000).status()).isEqualTo(200);
            awaitReplicaCount(cluster, 0, 3);
            cluster.kill(1);
            cluster.kill(2);
            ApiClient.ApiResponse rejected = setReplicaCount(cluster, 0, 1, 1_000);
            assertThat(rejected.status()).isEqualTo(503);
            assertThat(new String(rejected.body(), StandardCharsets.UTF_8))
                    .contains("quorum-not-met", "outcome");
            byte[] value = "x".getBytes(StandardCharsets.UTF_8);
            assertThat(cluster.client(0).request("PUT", "/v1/kv/carts/k", Map.of(), value).status())
                    .isEqualTo(204);
        }
    }

    private static boolean listsLeaderVotersAndAddresses(PartitionableCluster cluster) {
        JsonNode document = cluster.getJson(2, "/v1/cluster");
        boolean isComplete = document.path("leader").isString();
        for (JsonNode member : document.path("members")) {
            isComplete &= member.path("voter").asBoolean() && member.path("http").isString();
        }
        return isComplete;
    }
}

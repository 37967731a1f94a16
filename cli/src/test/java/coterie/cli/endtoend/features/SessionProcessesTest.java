package coterie.cli.endtoend.features;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import coterie.cli.api.ApiClient;
import coterie.cli.api.ResponseJson;
import coterie.cli.testkit.PartitionableCluster;
import coterie.replication.quorum.SessionHistory;
import java.nio.file.Path;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests sessions whose requests go to random node processes. Hints are disabled, so that a replica
 * that misses a write stays stale.
 */
@Tag("long")
@Tag("end-to-end")
class SessionProcessesTest {

    private static final int NODES = 5;
    private static final int SESSIONS = 2;
    private static final int KEYS = 12;
    private static final int REQUESTS = 120;
    private static final Map<String, String> HEADERS =
            Map.of(
                    "Coterie-Consistency",
                    "session",
                    "Coterie-Timeout-Ms",
                    "500",
                    "Content-Type",
                    "application/json",
                    "Accept",
                    ApiClient.OBJECT_DOCUMENT_TYPE);

    @TempDir private Path directory;

    private final SessionHistory history = new SessionHistory();
    private final SplittableRandom random = new SplittableRandom(23);

    @Test
    void sessionsNeverReadOlderValuesUnderPartitionsKillsAndChangesOfN() {
        try (PartitionableCluster cluster =
                new PartitionableCluster(
                                directory, NODES, "--hints.enabled=false", "--partitions=16")
                        .startAll()) {

            setReplicaCount(cluster, 3);
            runRandomRequests(cluster);
            cluster.isolateFirstNodes(3);
            runRandomRequests(cluster);
            setReplicaCount(cluster, 5);
            cluster.heal();
            cluster.isolateFirstNodes(2);
            runRandomRequests(cluster);
            cluster.heal();
            cluster.kill(2);
            setReplicaCount(cluster, 2);
            runRandomRequests(cluster);
            cluster.start(2);
            cluster.kill(3);
            runRandomRequests(cluster);
        }
    }

    /** Uses R = W = 1, so that only session consistency prevents stale reads. */
    private static void setReplicaCount(PartitionableCluster cluster, int n) {
        byte[] body = ("{\"n\":" + n + ",\"r\":1,\"w\":1}").getBytes(UTF_8);
        PartitionableCluster.await(
                "n is " + n,
                () ->
                        cluster.client(0).request("PUT", "/v1/buckets/b", Map.of(), body).status()
                                == 200);
    }

    private void runRandomRequests(PartitionableCluster cluster) {
        int targetReads = history.checkedReads() + 3 * KEYS;
        PartitionableCluster.await(
                "enough reads were served",
                () -> {
                    for (int i = 0; i < REQUESTS; i++) {
                        int node = random.nextInt(NODES);
                        if (cluster.process(node) != null) {
                            request(cluster.client(node), random.nextInt(KEYS));
                        }
                    }
                    return history.checkedReads() >= targetReads;
                });
        assertThat(history.violations()).isEmpty();
    }

    private void request(ApiClient node, int key) {
        String target = "/v1/kv/b/k" + key;
        if (random.nextInt(4) > 0) {
            ApiClient.ApiResponse response = node.request("GET", target, HEADERS, null);
            if (response.status() < 400 || response.status() == 404) {
                history.checkRead(
                        random.nextInt(SESSIONS),
                        key,
                        ResponseJson.parse(response.body()).findValues("json").stream()
                                .mapToInt(JsonNode::asInt)
                                .max()
                                .orElse(0));
            }
            return;
        }
        boolean isDelete = random.nextInt(5) == 0;
        SessionHistory.Write write = history.beginWrite(key % SESSIONS, key, isDelete);
        byte[] value = isDelete ? null : Integer.toString(write.number()).getBytes(UTF_8);
        if (node.request(isDelete ? "DELETE" : "PUT", target, HEADERS, value).status() == 204) {
            history.recordAcknowledgement(key % SESSIONS, write);
        }
    }
}

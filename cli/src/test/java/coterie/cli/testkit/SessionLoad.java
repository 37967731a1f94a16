package coterie.cli.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ResponseJson;
import coterie.cli.api.UnreachableException;
import coterie.replication.quorum.SessionHistory;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import tools.jackson.databind.JsonNode;

/**
 * Sessions that send requests to random running nodes, and check each read. The requests run in the
 * caller's thread, between its faults.
 */
public final class SessionLoad {

    private static final int SESSIONS = 2;
    private static final int KEYS = 12;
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

    private final SessionHistory history = new SessionHistory();
    private final SplittableRandom random = new SplittableRandom(23);
    private final PartitionableCluster cluster;
    private final List<ApiClient> nodes;
    private int acknowledgedWrites;

    public SessionLoad(PartitionableCluster cluster, int nodes) {
        this.cluster = cluster;
        this.nodes = IntStream.range(0, nodes).mapToObj(cluster::client).toList();
    }

    /** Uses R = W = 1, so that only session consistency prevents stale reads. */
    public void setReplicaCount(int n) {
        byte[] body = ("{\"n\":" + n + ",\"r\":1,\"w\":1}").getBytes(UTF_8);
        PartitionableCluster.await(
                "n is " + n,
                () ->
                        nodes.getFirst()
                                        .request("PUT", "/v1/buckets/sessions", Map.of(), body)
                                        .status()
                                == 200);
    }

    /** Returns when this many further reads and writes have succeeded. */
    public void runRequests(int reads, int writes) {
        int targetReads = history.checkedReads() + reads;
        int targetWrites = acknowledgedWrites + writes;
        PartitionableCluster.await(
                "enough session requests succeed",
                () -> {
                    for (int i = 0; i < KEYS; i++) {
                        int node = random.nextInt(nodes.size());
                        try {
                            if (cluster.process(node) != null) {
                                request(nodes.get(node), random.nextInt(KEYS));
                            }
                        } catch (UnreachableException _) {
                            // The node is starting or slow. A write stays unacknowledged.
                        }
                    }
                    return history.checkedReads() >= targetReads
                            && acknowledgedWrites >= targetWrites;
                });
        assertThat(history.violations()).isEmpty();
    }

    private void request(ApiClient node, int key) {
        String target = "/v1/kv/sessions/k" + key;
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
            acknowledgedWrites++;
        }
    }
}

package coterie.cli.endtoend.cluster;

import static coterie.cli.testkit.PartitionableCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.testkit.PartitionableCluster;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Tests that replicas in real processes converge after crashes, network partitions and disk loss.
 */
@Tag("ci")
class RepairProcessesTest {

    private static final int CLIENTS = 16;

    @TempDir private Path directory;

    private static String path(int key) {
        return "/v1/kv/repair/k" + key;
    }

    private static byte[] value(String prefix, int key) {
        return (prefix + key).getBytes(StandardCharsets.UTF_8);
    }

    private interface KeyTask {
        void run(int key);
    }

    private static void inParallel(int keys, KeyTask task) {
        try (ExecutorService threads = Executors.newFixedThreadPool(CLIENTS)) {
            List<Future<?>> futures = new ArrayList<>();
            for (int i = 0; i < CLIENTS; i++) {
                int first = i;
                futures.add(
                        threads.submit(() -> {
                            for (int key = first; key < keys; key += CLIENTS) {
                                task.run(key);
                            }
                        }));
            }
            for (Future<?> future : futures) {
                future.get();
            }
        } catch (ExecutionException | InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private static void write(ApiClient client, String prefix, int keys) {
        Map<String, String> headers = Map.of("Content-Type", "text/plain");
        inParallel(
                keys,
                key ->
                        client.request("PUT", path(key), headers, value(prefix, key))
                                .requireSuccess());
    }

    private static String readReplica(PartitionableCluster cluster, int node, int key) {
        ApiClient.ApiResponse response =
                cluster.client(node)
                        .request(
                                "GET",
                                path(key) + "?replica=" + PartitionableCluster.id(node),
                                Map.of("Accept", ApiClient.OBJECT_DOCUMENT_TYPE),
                                null)
                        .requireSuccessOrNotFound();
        return new String(response.body(), StandardCharsets.UTF_8);
    }

    private static void assertReplicasEqual(PartitionableCluster cluster, int keys, int... nodes) {
        inParallel(
                keys,
                key -> {
                    String first = readReplica(cluster, nodes[0], key);
                    assertThat(first).contains("siblings");
                    for (int node : nodes) {
                        assertThat(readReplica(cluster, node, key))
                                .as("key %d", key)
                                .isEqualTo(first);
                    }
                });
    }

    private static boolean hasNoHints(PartitionableCluster cluster, int... nodes) {
        for (int node : nodes) {
            if (!cluster.getJson(node, "/v1/hints").path("targets").isEmpty()) {
                return false;
            }
        }
        return true;
    }

    @Test
    @Tag("long")
    @Tag("end-to-end")
    void hintedHandoffDeliversWritesThatReplicaMissed() {
        checkHintedHandoff(800);
    }

    @Test
    @Tag("long")
    @Tag("processes")
    void hintedHandoffDeliversManyWritesThatReplicaMissed() {
        checkHintedHandoff(20_000);
    }

    private void checkHintedHandoff(int writes) {
        try (PartitionableCluster cluster = new PartitionableCluster(directory, 3).startAll()) {
            write(cluster.client(0), "before", 100);
            cluster.kill(2);
            write(cluster.client(0), "during", writes);
            JsonNode hints = cluster.getJson(0, "/v1/hints").path("targets");
            assertThat(hints.findValuesAsString("target")).containsExactly("n3");
            cluster.start(2);
            await("all hints are delivered", () -> hasNoHints(cluster, 0, 1));
            inParallel(
                    writes,
                    key ->
                            assertThat(readReplica(cluster, 2, key))
                                    .contains("\"during" + key + "\""));
            assertReplicasEqual(cluster, writes / 8, 0, 1, 2);
            ApiClient.ApiResponse response =
                    cluster.client(2)
                            .request("GET", path(777), Map.of("Coterie-N", "1"), null)
                            .requireSuccess();
            assertThat(new String(response.body(), StandardCharsets.UTF_8)).isEqualTo("during777");
        }
    }

    @Test
    @Tag("long")
    @Tag("end-to-end")
    void bothSidesOfNetworkPartitionAcceptWritesAndConvergeAfterHealing() {
        int keys = 100;
        try (PartitionableCluster cluster = new PartitionableCluster(directory, 4).startAll()) {
            byte[] sloppy = "{\"quorum\":\"sloppy\"}".getBytes(StandardCharsets.UTF_8);
            cluster.client(0)
                    .request("PUT", "/v1/buckets/repair", Map.of(), sloppy)
                    .requireSuccess();
            cluster.isolateFirstNodes(2);
            await(
                    "both sides have detected the partition",
                    () ->
                            !cluster.considersReachable(0, 2)
                                    && !cluster.considersReachable(1, 3)
                                    && !cluster.considersReachable(2, 0)
                                    && !cluster.considersReachable(3, 1)
                                    && cluster.considersReachable(0, 1)
                                    && cluster.considersReachable(3, 2));
            write(cluster.client(0), "left", keys);
            write(cluster.client(3), "right", keys);
            inParallel(
                    keys,
                    key -> {
                        // Each node has the value as a primary,
                        // or as a hint for a primary on the other side.
                        assertThat(readReplica(cluster, 0, key)).contains("\"left" + key + "\"");
                        assertThat(readReplica(cluster, 1, key)).contains("\"left" + key + "\"");
                        assertThat(readReplica(cluster, 2, key)).contains("\"right" + key + "\"");
                    });
            cluster.heal();
            await("all hints are delivered", () -> hasNoHints(cluster, 0, 1, 2, 3));
            for (int key = 0; key < keys; key++) {
                JsonNode list =
                        cluster.getJson(
                                0, "/v1/cluster/preference-list?bucket=repair&n=3&key=k" + key);
                List<String> replicas = new ArrayList<>();
                for (JsonNode primary : list.path("primaries")) {
                    int node = Integer.parseInt(primary.asString().substring(1)) - 1;
                    replicas.add(readReplica(cluster, node, key));
                }
                assertThat(replicas.getFirst()).contains("\"left" + key, "\"right" + key);
                assertThat(replicas).as("key %d", key).containsOnly(replicas.getFirst());
            }
        }
    }

    @Test
    @Tag("long")
    @Tag("end-to-end")
    void antiEntropyRestoresWipedReplica() {
        checkRepairAfterWipe(400);
    }

    @Test
    @Tag("long")
    @Tag("processes")
    void antiEntropyRestoresWipedReplicaWithManyKeys() {
        checkRepairAfterWipe(100_000);
    }

    private void checkRepairAfterWipe(int keys) {
        try (PartitionableCluster cluster = new PartitionableCluster(directory, 3).startAll()) {
            write(cluster.client(0), "kept", keys);
            cluster.kill(1);
            cluster.wipe(1);
            cluster.start(1);
            await(
                    "the replica is verified",
                    () -> cluster.getJson(1, "/v1/hints").path("unverified").isEmpty());
            await("all hints are delivered", () -> hasNoHints(cluster, 0, 1, 2));
            assertReplicasEqual(cluster, keys, 0, 1, 2);
        }
    }
}

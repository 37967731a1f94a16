package coterie.cli.endtoend.cluster;

import static coterie.cli.testkit.PartitionableCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.PartitionableCluster;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that writes succeed while one of five nodes is paused with its connections still open. A
 * write that was forwarded to that node would fail regardless of its timeout, so the test needs no
 * timing assertions. The simulator's tests check the latency in virtual time.
 */
@Tag("long")
@Tag("end-to-end")
class PausedNodeTest {

    private static final int NODES = 5;
    private static final int WRITES = 100;

    private static final String TIMEOUT_MILLIS = "60000";

    @TempDir private Path directory;

    private static int write(PartitionableCluster cluster, int node, int key) {
        return cluster.client(node)
                .request(
                        "PUT",
                        "/v1/kv/b/k" + key,
                        Map.of("Coterie-Timeout-Ms", TIMEOUT_MILLIS),
                        "v".getBytes(StandardCharsets.UTF_8))
                .status();
    }

    @Test
    void writesThroughOtherNodesSucceedWhileOneNodeIsPaused() {
        try (PartitionableCluster cluster =
                new PartitionableCluster(directory, NODES, "--partitions=16").startAll()) {
            for (int node = 0; node < NODES - 1; node++) {
                int index = node;
                await(
                        "the node is connected to n5",
                        () -> cluster.considersReachable(index, NODES - 1));
                await("the node accepts writes", () -> write(cluster, index, index) == 204);
            }

            Objects.requireNonNull(cluster.process(NODES - 1)).pause();

            for (int key = 0; key < WRITES; key++) {
                assertThat(write(cluster, key % (NODES - 1), key))
                        .as("write %d", key)
                        .isEqualTo(204);
            }
        }
    }
}

package coterie.cli.endtoend.cluster;

import static coterie.cli.testkit.PartitionableCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ResponseJson;
import coterie.cli.testkit.NodeUnderTest;
import coterie.cli.testkit.PartitionableCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests initial members that run as separate processes in different zones. */
@Tag("long")
@Tag("end-to-end")
class ZonesProcessesTest {

    private static final int NODES = 3;

    @TempDir private Path directory;

    private final List<Integer> ports = NodeUnderTest.freePorts(2 * NODES);

    private NodeUnderTest start(int node) {
        List<String> cluster = new ArrayList<>();
        for (int peer = 0; peer < NODES; peer++) {
            cluster.add(PartitionableCluster.id(peer) + "=127.0.0.1:" + ports.get(peer));
        }
        return NodeUnderTest.start(
                directory,
                "serve",
                "--id",
                PartitionableCluster.id(node),
                "--data",
                directory.resolve(PartitionableCluster.id(node)).toString(),
                "--http",
                "127.0.0.1:" + ports.get(NODES + node),
                "--peer",
                "127.0.0.1:" + ports.get(node),
                "--cluster",
                String.join(",", cluster),
                "--zone",
                "zone-" + node % 2);
    }

    private List<String> zones(int node) {
        List<String> zones = new ArrayList<>();
        for (JsonNode member : cluster(node).path("members")) {
            zones.add(member.path("zone").asString());
        }
        return zones;
    }

    private JsonNode cluster(int node) {
        ApiClient client = new ApiClient("http://127.0.0.1:" + ports.get(NODES + node));
        return ResponseJson.parse(client.get("/v1/cluster").requireSuccess().body());
    }

    @Test
    void zonesOfInitialMembersReachAllNodesAfterBootstrap() {
        List<NodeUnderTest> nodes = new ArrayList<>();
        try {
            for (int node = 0; node < NODES; node++) {
                nodes.add(start(node));
            }
            nodes.forEach(node -> assertThat(node.nextLine()).startsWith("ready "));
            for (int node = 0; node < NODES; node++) {
                int index = node;
                await(
                        "the node knows every member's zone",
                        () -> zones(index).equals(List.of("zone-0", "zone-1", "zone-0")));
            }
            await(
                    "no ring change is in progress",
                    () ->
                            cluster(0).path("change").isMissingNode()
                                    || cluster(0).path("change").isNull());
        } finally {
            nodes.forEach(NodeUnderTest::close);
        }
    }
}

package coterie.cli.endtoend.cluster;

import static coterie.cli.testkit.PartitionableCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.PartitionableCluster;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Changes the ring of node processes while clients continuously read and write with strict quorums
 * (N = 3, W = 2, R = 2).
 */
@Tag("ci")
class RingUnderLoadTest {

    @TempDir private Path directory;

    /**
     * Starts three nodes, and waits for the anti-entropy repair that verifies a new data directory.
     */
    private PartitionableCluster cluster(int nodes) {
        PartitionableCluster cluster = new PartitionableCluster(directory, 3, nodes).startAll();
        for (int node = 0; node < 3; node++) {
            int index = node;
            await(
                    "the node's replicas are verified",
                    () -> cluster.getJson(index, "/v1/hints").path("unverified").isEmpty());
        }
        return cluster;
    }

    private static void post(PartitionableCluster cluster, int node, String path) {
        int status =
                cluster.client(node)
                        .request("POST", "/v1/cluster/members/" + path, Map.of(), new byte[0])
                        .status();
        assertThat(status).as(path).isEqualTo(202);
    }

    /** Whether all given nodes report no ring change, and exactly this many members, all active. */
    static boolean isRingChangeComplete(
            PartitionableCluster cluster, int expectedMemberCount, int... nodes) {
        for (int node : nodes) {
            JsonNode status = cluster.getJson(node, "/v1/cluster");
            boolean isDone =
                    status.path("change").isMissingNode() || status.path("change").isNull();
            int active = 0;
            for (JsonNode member : status.path("members")) {
                active += member.path("state").asString().equals("active") ? 1 : 0;
            }
            if (!isDone
                    || active != expectedMemberCount
                    || status.path("members").size() != expectedMemberCount) {
                return false;
            }
        }
        return true;
    }

    private static void join(
            PartitionableCluster cluster, int node, int expectedMemberCount, int... others) {
        assertThat(cluster.join(node, others[0]).nextLine()).startsWith("ready ");
        await(
                "n" + (node + 1) + " is active",
                () -> isRingChangeComplete(cluster, expectedMemberCount, others));
    }

    @Test
    @Tag("long")
    @Tag("end-to-end")
    void nothingIsLostOrStaleWhileANodeJoinsAndAnotherLeaves(TestReporter reporter)
            throws InterruptedException {
        try (PartitionableCluster cluster = cluster(4);
                StrictQuorumLoad load = new StrictQuorumLoad(cluster, 60, 3)) {
            load.useNodes(0, 1, 2);
            load.runPhase("baseline", 300);
            load.startPhase("join");
            join(cluster, 3, 4, 0, 1, 2);
            load.useNodes(1, 2, 3);
            load.startPhase("leave");
            post(cluster, 1, "n1/leave");
            await("n1 has left", () -> isRingChangeComplete(cluster, 3, 1, 2, 3));
            load.stop();
            load.assertNoLostOrStaleValues();
            load.report(reporter);
            load.assertNoFailuresExceptIn("");
        }
    }

    /** Grows from 3 nodes to 5, shrinks to 4, and replaces a killed node. */
    @Test
    @Tag("long")
    @Tag("processes")
    void nothingIsLostOrStaleThroughAllChanges(TestReporter reporter) throws InterruptedException {
        try (PartitionableCluster cluster = cluster(6);
                StrictQuorumLoad load = new StrictQuorumLoad(cluster, 2_000, 4)) {
            load.useNodes(0, 1, 2);
            load.runPhase("baseline", 10_000);
            load.startPhase("3 to 4");
            join(cluster, 3, 4, 0, 1, 2);
            load.startPhase("4 to 5");
            join(cluster, 4, 5, 0, 1, 2, 3);
            load.useNodes(1, 2, 3, 4);
            load.startPhase("5 to 4");
            post(cluster, 1, "n1/leave");
            await("n1 has left", () -> isRingChangeComplete(cluster, 4, 1, 2, 3, 4));
            load.startPhase("a node is killed");
            load.useNodes(2, 3, 4);
            cluster.kill(1);
            await(
                    "all nodes report n2 as unreachable",
                    () ->
                            IntStream.of(2, 3, 4)
                                    .noneMatch(node -> cluster.considersReachable(node, 0)));
            load.startPhase("the killed node is replaced");
            assertThat(cluster.join(5, 2, "--replace", "n2").nextLine()).startsWith("ready ");
            await("n6 has replaced n2", () -> isRingChangeComplete(cluster, 4, 2, 3, 4, 5));
            load.runPhase("after all changes", 10_000);
            load.assertNoLostOrStaleValues();
            load.report(reporter);
            load.assertNoFailuresExceptIn("a node is killed");
        }
    }
}

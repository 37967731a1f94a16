package coterie.cli.endtoend.cluster;

import static coterie.cli.testkit.PartitionableCluster.await;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.testkit.NodeUnderTest;
import coterie.cli.testkit.PartitionableCluster;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Nodes that join a running cluster, each in a process of its own. */
@Tag("ci")
class JoinProcessesTest {

    private static final int KEYS = 40;

    @TempDir private Path directory;

    private PartitionableCluster start(int initialMembers, int nodes) {
        PartitionableCluster cluster = new PartitionableCluster(directory, initialMembers, nodes);
        for (int node = 0; node < initialMembers; node++) {
            cluster.setFlags(node, "--partitions=8");
        }
        return cluster.startAll();
    }

    /** Returns a member's state as the node reports it, or an empty string for a non-member. */
    private static String memberState(PartitionableCluster cluster, int node, String memberId) {
        for (JsonNode member : cluster.getJson(node, "/v1/cluster").path("members")) {
            if (member.path("id").asString().equals(memberId)) {
                return member.path("state").asString();
            }
        }
        return "";
    }

    private static void put(PartitionableCluster cluster, int node, String key) {
        byte[] value = key.getBytes(StandardCharsets.UTF_8);
        ApiClient.ApiResponse response =
                cluster.client(node)
                        .request("PUT", "/v1/kv/b/" + key, Map.of("Coterie-W", "2"), value);
        assertThat(response.status())
                .as(new String(response.body(), StandardCharsets.UTF_8))
                .isEqualTo(204);
    }

    @Test
    void nodeKilledWhileJoiningResumesWithSameCommandAndThenIgnoresJoin() {
        try (PartitionableCluster cluster = start(3, 4)) {
            cluster.join(3, 0, "--standby");
            await("n4 is a member", () -> memberState(cluster, 1, "n4").equals("standby"));
            cluster.kill(3);

            assertThat(cluster.join(3, 1, "--standby").nextLine()).startsWith("ready ");
            assertThat(memberState(cluster, 3, "n4")).isEqualTo("standby");
            put(cluster, 3, "k");
            await(
                    "all nodes reach n4",
                    () -> cluster.considersReachable(0, 3) && cluster.considersReachable(2, 3));

            cluster.kill(3);
            cluster.kill(2);
            NodeUnderTest restarted = cluster.join(3, 2, "--standby"); // the contact node is down
            assertThat(restarted.nextLine()).startsWith("ready ");
            assertThat(restarted.stderr()).contains("--join is ignored");
            assertThat(cluster.client(3).get("/v1/kv/b/k").status()).isEqualTo(200);
        }
    }

    private static int post(PartitionableCluster cluster, String path) {
        return cluster.client(0)
                .request("POST", "/v1/cluster/members/" + path, Map.of(), new byte[0])
                .status();
    }

    @Test
    void leavingNodeExitsCleanlyAndFormerMembersAreRejectedOnRestart() {
        try (PartitionableCluster cluster = start(3, 5)) {
            NodeUnderTest leaver = cluster.join(3, 0, "--standby");
            assertThat(leaver.nextLine()).startsWith("ready ");
            assertThat(post(cluster, "n4/leave")).isEqualTo(202);
            assertThat(leaver.exitStatus()).isEqualTo(0);
            assertThat(leaver.stderr()).contains("coterie: n4 has left the cluster");
            NodeUnderTest restarted = cluster.join(3, 0, "--standby");
            assertThat(restarted.exitStatus()).isEqualTo(3);
            assertThat(restarted.stderr()).contains("n4 is no longer a member of the cluster");

            NodeUnderTest removed = cluster.join(4, 1, "--standby");
            assertThat(removed.nextLine()).startsWith("ready ");
            cluster.kill(4);
            await("n5 is unreachable", () -> !cluster.considersReachable(0, 3));
            assertThat(post(cluster, "n5/remove")).isEqualTo(202);
            await("n2 has learned of the removal", () -> memberState(cluster, 1, "n5").isEmpty());
            NodeUnderTest restartedAfterRemoval = cluster.join(4, 1, "--standby");
            assertThat(restartedAfterRemoval.exitStatus()).isEqualTo(3);
            assertThat(restartedAfterRemoval.nextLine())
                    .as("it was never ready")
                    .startsWith("(end of output)");
            assertThat(restartedAfterRemoval.stderr())
                    .contains("coterie: ", "says: node n5 has left the cluster or was removed");
            assertThat(cluster.dataDirectory(4).resolve("coterie.removed")).exists();
            cluster.wipe(4);
            assertRejected(cluster.join(4, 1), "n5 was a member before; ids cannot be reused");
        }
    }

    @Test
    @Tag("long")
    @Tag("end-to-end")
    void joiningNodeReceivesPartitionsAndLeavingNodeExitsAfterHandover() {
        try (PartitionableCluster cluster = start(3, 4)) {
            putAll(cluster);
            assertThat(cluster.join(3, 1).nextLine()).startsWith("ready ");
            await("n4 is active", () -> memberState(cluster, 3, "n4").equals("active"));
            NodeUnderTest leaver = requireNonNull(cluster.process(1));
            assertThat(post(cluster, "n2/leave")).isEqualTo(202);
            assertThat(leaver.exitStatus()).isEqualTo(0);
            assertThat(leaver.stderr()).contains("handed over its data");
            assertAllKeysReadableAt(cluster, 3);
            cluster.launch(1);
            assertThat(requireNonNull(cluster.process(1)).exitStatus()).isEqualTo(3);
        }
    }

    /**
     * Waits until the three initial members are connected, then writes keys through them in
     * rotation.
     */
    private static void putAll(PartitionableCluster cluster) {
        for (int node = 0; node < 3; node++) {
            int from = node;
            await(
                    "all nodes are connected",
                    () ->
                            cluster.considersReachable(from, 0)
                                    && cluster.considersReachable(from, 1)
                                    && cluster.considersReachable(from, 2));
        }
        for (int i = 0; i < KEYS; i++) {
            put(cluster, i % 3, "k" + i);
        }
    }

    private static void assertAllKeysReadableAt(PartitionableCluster cluster, int node) {
        Map<String, String> strict = Map.of("Coterie-Quorum", "strict", "Coterie-R", "2");
        for (int i = 0; i < KEYS; i++) {
            ApiClient.ApiResponse read =
                    cluster.client(node).request("GET", "/v1/kv/b/k" + i, strict, null);
            assertThat(read.status()).as("k" + i).isEqualTo(200);
            assertThat(new String(read.body(), StandardCharsets.UTF_8)).isEqualTo("k" + i);
        }
    }

    @Test
    @Tag("long")
    @Tag("end-to-end")
    void replacementOfKilledNodeReceivesAllItsData() {
        try (PartitionableCluster cluster = start(3, 4)) {
            putAll(cluster);
            cluster.kill(1);
            await(
                    "n2 is unreachable",
                    () -> !cluster.considersReachable(0, 1) && !cluster.considersReachable(2, 1));
            put(cluster, 0, "while%20n2%20is%20away");

            assertThat(cluster.join(3, 0, "--replace", "n2").nextLine()).startsWith("ready ");
            for (int node : new int[] {0, 2, 3}) {
                await(
                        "n4 has replaced n2",
                        () ->
                                memberState(cluster, node, "n4").equals("active")
                                        && memberState(cluster, node, "n2").isEmpty());
            }
            assertAllKeysReadableAt(cluster, 3);
            for (String key : new String[] {"k0", "k" + (KEYS - 1), "while%20n2%20is%20away"}) {
                assertThat(cluster.client(0).get("/v1/kv/b/" + key + "?replica=n4").status())
                        .as(key)
                        .isEqualTo(200);
            }
            cluster.launch(1);
            NodeUnderTest restartedAfterRemoval = requireNonNull(cluster.process(1));
            assertThat(restartedAfterRemoval.exitStatus()).isEqualTo(3);
            assertThat(restartedAfterRemoval.stderr())
                    .contains("node n2 has left the cluster or was removed");
        }
    }

    @Test
    void soleInitialMemberThatLostItsDiskDoesNotBootstrapAgain() {
        try (PartitionableCluster cluster = new PartitionableCluster(directory, 1, 2).startAll()) {
            assertThat(cluster.join(1, 0, "--standby").nextLine()).startsWith("ready ");
            cluster.kill(0);
            cluster.wipe(0);
            cluster.launch(0);
            NodeUnderTest restarted = requireNonNull(cluster.process(0));
            assertThat(restarted.exitStatus()).isEqualTo(1);
            assertThat(restarted.stderr())
                    .contains("its cluster is not new: n2 is at epoch 2", "--join");
            assertThat(requireNonNull(cluster.process(1)).stderr())
                    .contains(
                            "node n2 is not a member of the cluster as node n1 knows it at epoch 1");
        }
    }

    private static void assertRejected(NodeUnderTest node, String... messages) {
        assertThat(node.exitStatus()).isEqualTo(1);
        assertThat(node.stderr()).contains("coterie: ").contains(messages);
    }

    @Test
    void invalidJoinsAreRejectedWithReasonAndRingIsUnchanged() {
        try (PartitionableCluster cluster = start(3, 5)) {
            assertRejected(
                    cluster.joinAs("n2", 3, 0),
                    "n2 is already a member, at " + cluster.peerAddress(1));
            assertRejected(cluster.join(3, 4), "cannot join: 127.0.0.1:", "cannot be reached");
            assertRejected(cluster.join(3, 0, "--replace", "n9"), "n9 is not a member");
            assertRejected(
                    cluster.join(3, 0, "--cluster", "n4=" + cluster.peerAddress(3)),
                    "--cluster and --join cannot be combined");
            assertRejected(
                    NodeUnderTest.start(
                            directory,
                            "serve",
                            "--id",
                            "n4",
                            "--data",
                            directory.resolve("empty").toString(),
                            "--peer",
                            cluster.peerAddress(3)),
                    "is empty",
                    "--cluster",
                    "--join");
            JsonNode status = cluster.getJson(0, "/v1/cluster");
            assertThat(status.path("members")).hasSize(3);
            assertThat(status.path("epoch").asInt()).isEqualTo(1);
        }
    }
}

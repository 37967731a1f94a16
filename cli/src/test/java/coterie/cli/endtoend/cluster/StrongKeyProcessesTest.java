package coterie.cli.endtoend.cluster;

import static coterie.cli.testkit.PartitionableCluster.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ResponseJson;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.NodeUnderTest;
import coterie.cli.testkit.PartitionableCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Tests strong keys, transactions and locks on node processes that are killed, paused and
 * partitioned.
 */
@Tag("ci")
class StrongKeyProcessesTest {

    private static final int NODES = 3;
    private static final int RESPONSES = 150;
    private static final int TRANSFERS = 15;

    @TempDir private Path directory;

    private static String run(PartitionableCluster cluster, int node, String... arguments) {
        CliResult result =
                CliResult.run(
                        Stream.concat(Stream.of(arguments), Stream.of("--url", cluster.url(node)))
                                .toArray(String[]::new));
        assertThat(result.status()).as(result.err()).isZero();
        return result.out();
    }

    private static int put(ApiClient node, String value, Map<String, String> headers) {
        return node.request("PUT", "/v1/strong/b/k", headers, value.getBytes(UTF_8)).status();
    }

    private static int strongStatistic(PartitionableCluster cluster, int node, String name) {
        return cluster.getJson(node, "/v1/node").path("strong").path(name).asInt(-1);
    }

    private static void runWithFaults(PartitionableCluster cluster, int rounds) throws Exception {
        List<ApiClient> nodes = IntStream.range(0, NODES).mapToObj(cluster::client).toList();
        try (StrongKeyLoad load = new StrongKeyLoad(nodes);
                BankTransferLoad bank = new BankTransferLoad(nodes)) {
            for (int round = 0; round < rounds; round++) {
                load.awaitResponses(RESPONSES);
                bank.awaitTransfers(TRANSFERS);
                cluster.kill(round % NODES);
                bank.awaitTransfers(TRANSFERS);
                load.awaitResponses(RESPONSES);
                cluster.start(round % NODES);
                load.awaitResponses(RESPONSES);
                NodeUnderTest paused = Objects.requireNonNull(cluster.process((round + 1) % NODES));
                paused.pause();
                load.awaitResponses(RESPONSES);
                paused.resume();
                cluster.isolateFirstNodes(2 - round % 2);
                load.awaitResponses(RESPONSES);
                cluster.heal();
            }
            bank.awaitTransfers(TRANSFERS);
            IntStream.range(0, NODES).forEach(cluster::kill);
            cluster.startAll();
            load.awaitResponses(RESPONSES);
            assertThat(load.stopAndFindViolations()).isEmpty();
            bank.stopAndVerifyBalances();
        }
    }

    @Test
    @Tag("long")
    @Tag("end-to-end")
    void linearizabilityAndBalancesHoldUnderKillsPausesAndPartitions() throws Exception {
        try (PartitionableCluster cluster = new PartitionableCluster(directory, NODES).startAll()) {
            runWithFaults(cluster, 1);
        }
    }

    @Test
    @Tag("long")
    @Tag("processes")
    void linearizabilityAndBalancesHoldUnderManyFaults() throws Exception {
        try (PartitionableCluster cluster = new PartitionableCluster(directory, NODES).startAll()) {
            runWithFaults(cluster, 9);
        }
    }

    @Test
    void lockHolderPausedBeyondItsTtlCannotWrite() {
        try (PartitionableCluster cluster =
                        new PartitionableCluster(directory, 1, "--strong.copies", "5").startAll();
                NodeUnderTest holder =
                        NodeUnderTest.start(
                                directory,
                                "lock",
                                "job",
                                "--ttl",
                                "3s",
                                "--url",
                                cluster.url(0),
                                "--",
                                "sh",
                                "-c",
                                "echo $COTERIE_FENCE; exec tail -f /dev/null")) {
            ApiClient node = cluster.client(0);
            Map<String, String> oldToken = Map.of("Coterie-Fence", holder.nextLine());
            assertThat(put(node, "in time", oldToken)).isEqualTo(204);

            holder.pause();
            byte[] acquireRequest =
                    "{\"owner\":\"next\",\"ttl\":\"1m\",\"wait\":\"30s\"}".getBytes(UTF_8);
            JsonNode grant =
                    ResponseJson.parse(
                            node.request("POST", "/v1/locks/job", Map.of(), acquireRequest)
                                    .requireSuccess()
                                    .body());
            node.request(
                            "GET",
                            "/v1/strong/b/k",
                            Map.of("Coterie-Fence", "job=" + grant.path("token")),
                            null)
                    .requireSuccess();
            holder.resume();

            assertThat(put(node, "too late", oldToken)).isEqualTo(412);
            assertThat(run(cluster, 0, "get", "--strong", "b", "k")).startsWith("in time");
            assertThat(holder.exitStatus()).isNotZero();
            assertThat(strongStatistic(cluster, 0, "copies")).isEqualTo(5);
        }
    }

    /** Follows the documented recovery from the permanent loss of two of three machines. */
    @Test
    @Tag("long")
    @Tag("processes")
    void theLastReplicaServesAgainOnceTheLossIsAccepted() {
        try (PartitionableCluster cluster =
                new PartitionableCluster(directory, NODES, "--ring.lease", "2s").startAll()) {
            assertThat(put(cluster.client(0), "first", Map.of())).isEqualTo(204);
            for (int node = 0; node < NODES; node++) {
                int index = node;
                await(
                        "the node serves all its strong partitions",
                        () -> strongStatistic(cluster, index, "learningPartitions") == 0);
            }
            assertThat(put(cluster.client(0), "kept", Map.of())).isEqualTo(204);
            await(
                    "the cluster has a unique id",
                    () -> cluster.getJson(0, "/v1/node").path("uptimeSeconds").asInt() > 10);
            String id = cluster.getJson(0, "/v1/cluster").path("cluster").asString();
            IntStream.range(0, NODES).forEach(cluster::kill);
            assertThat(
                            CliResult.run(
                                            "recover",
                                            "--data",
                                            directory.resolve("n1").toString(),
                                            "--confirm",
                                            id)
                                    .status())
                    .isZero();
            cluster.launch(0);
            cluster.awaitNotReady(0, "cut off from a majority");
            cluster.wipe(1);
            NodeUnderTest emptyNode = cluster.join(1, 0);
            cluster.awaitNotReady(1, "unreachable or awaiting repair");
            run(cluster, 0, "remove", "n3", "--force");
            await(
                    "status reports the loss",
                    () -> run(cluster, 0, "status").contains("n2 finds too few replicas of 64"));
            assertThat(cluster.client(1).get("/v1/strong/b/k").status()).isEqualTo(503);

            run(
                    cluster,
                    0,
                    "accept-loss",
                    "--epoch",
                    cluster.getJson(0, "/v1/cluster").path("epoch").asString());

            await(
                    "n3 is gone",
                    () -> cluster.getJson(0, "/v1/cluster").path("members").size() == 2);
            assertThat(emptyNode.nextLine()).startsWith("ready ");
            assertThat(run(cluster, 1, "get", "--strong", "b", "k")).startsWith("kept");
        }
    }
}

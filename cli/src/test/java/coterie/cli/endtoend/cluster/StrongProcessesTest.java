package coterie.cli.endtoend.cluster;

import static coterie.cli.testkit.PartitionableCluster.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import coterie.cli.api.ApiClient;
import coterie.cli.api.ResponseJson;
import coterie.cli.testkit.Ended;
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
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Strong keys, transactions and locks on nodes in processes of their own, which die, stand still
 * and are cut off.
 */
@Timeout(600)
@Tag("ci")
class StrongProcessesTest {

    private static final int NODES = 3;
    private static final int ANSWERS = 150;
    private static final int TRANSFERS = 15;

    @TempDir private Path directory;

    private static String run(PartitionableCluster cluster, int node, String... arguments) {
        Ended ended =
                Ended.of(
                        Stream.concat(Stream.of(arguments), Stream.of("--url", cluster.url(node)))
                                .toArray(String[]::new));
        assertThat(ended.status()).as(ended.err()).isZero();
        return ended.out();
    }

    private static int put(ApiClient node, String value, Map<String, String> headers) {
        return node.request("PUT", "/v1/strong/b/k", headers, value.getBytes(UTF_8)).status();
    }

    private static int figure(PartitionableCluster cluster, int node, String name) {
        return cluster.document(node, "/v1/node").path("strong").path(name).asInt(-1);
    }

    private static void trouble(PartitionableCluster cluster, int rounds) throws Exception {
        List<ApiClient> nodes = IntStream.range(0, NODES).mapToObj(cluster::client).toList();
        try (StrongLoad load = new StrongLoad(nodes);
                Bank bank = new Bank(nodes)) {
            for (int round = 0; round < rounds; round++) {
                load.awaitAnswers(ANSWERS);
                bank.awaitTransfers(TRANSFERS);
                cluster.kill(round % NODES);
                bank.awaitTransfers(TRANSFERS);
                load.awaitAnswers(ANSWERS);
                cluster.start(round % NODES);
                load.awaitAnswers(ANSWERS);
                NodeUnderTest paused = Objects.requireNonNull(cluster.process((round + 1) % NODES));
                paused.pause();
                load.awaitAnswers(ANSWERS);
                paused.resume();
                cluster.cutAfter(2 - round % 2);
                load.awaitAnswers(ANSWERS);
                cluster.heal();
            }
            bank.awaitTransfers(TRANSFERS);
            IntStream.range(0, NODES).forEach(cluster::kill);
            cluster.startAll();
            load.awaitAnswers(ANSWERS);
            assertThat(load.violations()).isEmpty();
            bank.audit();
        }
    }

    @Test
    void historiesAreLinearizableAndTheBankBalancesThroughKillsPausesAndCuts() throws Exception {
        try (PartitionableCluster cluster = new PartitionableCluster(directory, NODES).startAll()) {
            trouble(cluster, 1);
        }
    }

    @Test
    @Tag("long")
    @Tag("processes")
    void historiesAreLinearizableThroughManyOfThem() throws Exception {
        try (PartitionableCluster cluster = new PartitionableCluster(directory, NODES).startAll()) {
            trouble(cluster, 9);
        }
    }

    @Test
    void aHolderThatStoodStillForLongerThanItsTtlCannotWrite() {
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
            Map<String, String> old = Map.of("Coterie-Fence", holder.line());
            assertThat(put(node, "in time", old)).isEqualTo(204);

            holder.pause();
            byte[] take = "{\"owner\":\"next\",\"ttl\":\"1m\",\"wait\":\"30s\"}".getBytes(UTF_8);
            JsonNode taken =
                    ResponseJson.parse(
                            node.request("POST", "/v1/locks/job", Map.of(), take)
                                    .successful()
                                    .body());
            node.request(
                            "GET",
                            "/v1/strong/b/k",
                            Map.of("Coterie-Fence", "job=" + taken.path("token")),
                            null)
                    .successful();
            holder.resume();

            assertThat(put(node, "too late", old)).isEqualTo(412);
            assertThat(run(cluster, 0, "get", "--strong", "b", "k")).startsWith("in time");
            assertThat(holder.exitStatus()).isNotZero();
            assertThat(figure(cluster, 0, "copies")).isEqualTo(5);
        }
    }

    /** The manual's way out where two of three machines are gone permanently. */
    @Test
    @Tag("long")
    @Tag("processes")
    void theLastReplicaServesAgainOnceTheLossIsAccepted() {
        try (PartitionableCluster cluster =
                new PartitionableCluster(directory, NODES, "--ring.lease", "2s").startAll()) {
            assertThat(put(cluster.client(0), "first", Map.of())).isEqualTo(204);
            for (int node = 0; node < NODES; node++) {
                int each = node;
                await("it takes part", () -> figure(cluster, each, "learningPartitions") == 0);
            }
            assertThat(put(cluster.client(0), "kept", Map.of())).isEqualTo(204);
            await(
                    "the cluster has an id of its own",
                    () -> cluster.document(0, "/v1/node").path("uptimeSeconds").asInt() > 10);
            String id = cluster.document(0, "/v1/cluster").path("cluster").asText();
            IntStream.range(0, NODES).forEach(cluster::kill);
            assertThat(
                            Ended.of(
                                            "recover",
                                            "--data",
                                            directory.resolve("n1").toString(),
                                            "--confirm",
                                            id)
                                    .status())
                    .isZero();
            cluster.start(0);
            cluster.wipe(1);
            assertThat(cluster.join(1, 0).line()).startsWith("ready ");
            run(cluster, 0, "remove", "n3", "--force");
            await(
                    "status tells of the loss",
                    () -> run(cluster, 0, "status").contains("n2 finds too few replicas of 64"));
            assertThat(cluster.client(1).get("/v1/strong/b/k").status()).isEqualTo(503);

            run(
                    cluster,
                    0,
                    "accept-loss",
                    "--epoch",
                    cluster.document(0, "/v1/cluster").path("epoch").asText());

            await(
                    "n3 is gone",
                    () -> cluster.document(0, "/v1/cluster").path("members").size() == 2);
            assertThat(run(cluster, 1, "get", "--strong", "b", "k")).startsWith("kept");
        }
    }
}

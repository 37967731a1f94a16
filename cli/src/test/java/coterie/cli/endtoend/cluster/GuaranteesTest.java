package coterie.cli.endtoend.cluster;

import static coterie.cli.testkit.PartitionableCluster.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.CounterLoad;
import coterie.cli.testkit.LoadGate;
import coterie.cli.testkit.NodeUnderTest;
import coterie.cli.testkit.PartitionableCluster;
import coterie.cli.testkit.SessionLoad;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Checks the main guarantees with what simulations lack: LMDB, sockets, HTTP and several threads.
 * All workloads share one cluster, because starting processes is expensive.
 */
@Tag("ci")
class GuaranteesTest {

    private record Size(int shards, int eventLoops) {}

    /** A partition is in a different shard on each node, and some shards share an event loop. */
    private static final List<Size> SIZES =
            List.of(new Size(1, 3), new Size(3, 7), new Size(5, 2), new Size(4, 3));

    private static final int NODES = SIZES.size();
    private static final int JOINER = NODES - 1;

    @TempDir private Path directory;

    @Test
    void guaranteesHoldUnderKillsAndAJoinAndABackupRestoresTheResult() throws Exception {
        String backup = directory.resolve("backup").toString();
        String work = "--work=" + directory.resolve("work");
        Map<String, Set<String>> expected;
        try (PartitionableCluster cluster = start("source", NODES - 1)) {
            runWorkloads(cluster);
            assertSizes(cluster);
            // The reads also decide the strong writes that a kill has interrupted.
            expected = contents(cluster.url(0));
            await("a backup succeeds", () -> backUp(backup, work, cluster.url(0)));
        }
        try (PartitionableCluster restored = start("restored", 1)) {
            CliResult.run("restore-all", backup, work, "--url", restored.url(0)).assertSuccess();

            assertThat(contents(restored.url(0))).containsExactlyInAnyOrderEntriesOf(expected);
        }
    }

    private PartitionableCluster start(String name, int members) throws IOException {
        PartitionableCluster cluster =
                new PartitionableCluster(
                        Files.createDirectory(directory.resolve(name)),
                        members,
                        NODES,
                        "--partitions=16");
        for (int node = 0; node < NODES; node++) {
            // A node leaves one core to its other threads.
            cluster.setSize(node, SIZES.get(node).shards(), SIZES.get(node).eventLoops() + 1);
        }
        return cluster.startAll();
    }

    private static void assertSizes(PartitionableCluster cluster) throws IOException {
        for (int node = 0; node < NODES; node++) {
            assertThat(cluster.getJson(node, "/v1/node").at("/storage/shards").asInt())
                    .isEqualTo(SIZES.get(node).shards());
            assertThat(Objects.requireNonNull(cluster.process(node)).eventLoopCount())
                    .isEqualTo(SIZES.get(node).eventLoops());
        }
    }

    private static void runWorkloads(PartitionableCluster cluster) throws Exception {
        List<ApiClient> nodes = IntStream.range(0, NODES).mapToObj(cluster::client).toList();
        String[] urls = IntStream.range(0, NODES).mapToObj(cluster::url).toArray(String[]::new);
        SessionLoad sessions = new SessionLoad(cluster, NODES);
        sessions.setReplicaCount(3);
        awaitSafe(cluster);
        LoadGate gate = new LoadGate();
        try (StrictQuorumLoad ordinary = new StrictQuorumLoad(cluster, 60, 2, gate);
                CounterLoad counters = new CounterLoad(2, gate, urls);
                StrongKeyLoad strong = new StrongKeyLoad(nodes, gate);
                BankTransferLoad bank = new BankTransferLoad(nodes, gate)) {
            ordinary.useNodes(0, 1, 2, JOINER);
            ordinary.startPhase("faults");
            injectFaults(
                    cluster,
                    gate,
                    () -> {
                        sessions.runRequests(24, 6);
                        ordinary.awaitSuccesses(10);
                        counters.awaitAcknowledged(10);
                        strong.awaitResponses(50);
                        bank.awaitTransfers(3);
                    });
            ordinary.stop();
            counters.stop();
            bank.stopAndVerifyBalances();
            assertThat(strong.stopAndFindViolations()).isEmpty();
            // Strict reads do not see hints.
            awaitSafe(cluster);
            counters.stopAndVerifyCounts();
            ordinary.assertNoLostOrStaleValues();
        }
    }

    private static void injectFaults(
            PartitionableCluster cluster, LoadGate gate, Runnable awaitProgress) {
        awaitProgress.run();
        cluster.kill(0);
        awaitProgress.run();
        gate.closeDuring(() -> cluster.start(0));
        awaitProgress.run();

        gate.closeDuring(() -> {
            assertThat(cluster.join(JOINER, 0).nextLine()).startsWith("ready ");
            // This interrupts the join, which then continues under load.
            cluster.kill(1);
            cluster.start(1);
        });
        awaitProgress.run();
        await(
                "n4 is active",
                () -> RingUnderLoadTest.isRingChangeComplete(cluster, NODES, 0, 1, 2, JOINER));
        cluster.kill(2);
        awaitProgress.run();

        // No replica survives to repair what another one had only in memory.
        IntStream.range(0, NODES).forEach(cluster::kill);
        gate.closeDuring(() -> {
            NodeUnderTest joiner = cluster.join(JOINER, 0);
            cluster.startAll();
            assertThat(joiner.nextLine()).startsWith("ready ");
        });
        awaitProgress.run();
    }

    private static void awaitSafe(PartitionableCluster cluster) {
        ApiClient node = cluster.client(0);
        Set<String> reasons = new HashSet<>();
        await(
                "the cluster is safe and has no hints",
                () -> {
                    JsonNode safety = node.getJson("/v1/cluster/safety");
                    safety.path("reasons").findValuesAsString("text").stream()
                            .filter(reasons::add)
                            .forEach(System.err::println);
                    return safety.path("verdict").asString().equals("safe")
                            && safety.required("nodes")
                                    .valueStream()
                                    .allMatch(member -> member.path("hints").isEmpty());
                });
    }

    /** Returns false if a busy machine has made all of the command's pauses reach their limit. */
    private static boolean backUp(String backup, String work, String url) {
        CliResult result =
                CliResult.run("backup-all", backup, work, "--retry-delay=100ms", "--url", url);
        System.err.print(result.err());
        return result.status() == 0;
    }

    /** The values of each key of the workloads. A restore assigns new versions. */
    private static Map<String, Set<String>> contents(String url) {
        ApiClient node = new ApiClient(url);
        ApiClient allReplicas = node.withHeader("Coterie-R", "all");
        Map<String, Set<String>> contents = new TreeMap<>();
        for (String bucket : List.of("load", "sessions", "counters")) {
            for (JsonNode key : allReplicas.getJson("/v1/kv/" + bucket).required("keys")) {
                String path = "/v1/siblings/" + bucket + "/" + key.asString();
                contents.put(
                        path,
                        allReplicas
                                .getJson(path)
                                .required("siblings")
                                .valueStream()
                                .filter(sibling -> !sibling.path("deleted").asBoolean())
                                .map(sibling ->
                                        sibling.required(sibling.has("json") ? "json" : "text")
                                                .toString())
                                .collect(Collectors.toSet()));
            }
        }
        for (String bucket : List.of("load", "bank")) {
            for (JsonNode key : node.getJson("/v1/strong/" + bucket).required("keys")) {
                String path = "/v1/strong/" + bucket + "/" + key.asString();
                contents.put(
                        path, Set.of(new String(node.get(path).requireSuccess().body(), UTF_8)));
            }
        }
        assertThat(contents).containsKeys("/v1/siblings/counters/plain", "/v1/strong/bank/a0");
        return contents;
    }
}

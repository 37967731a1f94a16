package coterie.cli.endtoend.cluster;

import static coterie.cli.testkit.PartitionableCluster.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.NodeUnderTest;
import coterie.cli.testkit.PartitionableCluster;
import coterie.cli.testkit.Resends;
import coterie.cli.testkit.VerifyLoad;
import coterie.client.Coterie;
import coterie.verify.Canary;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the procedures of {@code docs/regions.md} on two regions of processes, 80 ms apart. */
@Tag("long")
@Tag("regions")
@Timeout(900)
class RegionProceduresTest {
    private static final Path PAGE =
            Path.of(Objects.requireNonNull(System.getProperty("coterie.root")), "docs/regions.md");
    private static final int HOME = 0;
    private static final int EAST = 3;
    private static final int KEYS = 40;
    private static final String DELETED = "(deleted)";

    @TempDir private Path directory;
    @AutoClose private PartitionableCluster cluster;

    /** The state of each key whose last write was acknowledged. */
    private final Map<String, String> expected = new TreeMap<>();

    @BeforeEach
    void startHome() {
        cluster = new PartitionableCluster(directory, 3, 6, "--partitions", "16");
        cluster.setRoundTripToJoiners(Duration.ofMillis(80));
        cluster.startAll();
        write(HOME, "old", "local");
    }

    /** Runs a command that the manual has in exactly this form. */
    private String runFromManual(int node, String command) throws IOException {
        assertThat(Files.readString(PAGE)).contains("./coterie " + command);
        return run(node, command).assertSuccess();
    }

    private CliResult run(int node, String command) {
        return CliResult.run((command + " --url " + cluster.url(node)).split(" ", -1));
    }

    private void addEast() throws IOException {
        for (int node = EAST; node < EAST + 3; node++) {
            assertThat(cluster.join(node, HOME, "--region", "east", "--standby").nextLine())
                    .startsWith("ready ");
        }
        runFromManual(HOME, "set --region east --weight 1 --wait");
    }

    private ApiClient.ApiResponse send(int node, String method, String key, String quorum) {
        byte[] body = method.equals("PUT") ? key.getBytes(UTF_8) : null;
        return cluster.client(node)
                .request(method, "/v1/kv/b/" + key, Map.of("Coterie-Quorum", quorum), body);
    }

    private void write(int node, String prefix, String quorum) {
        List<String> keys = IntStream.range(0, KEYS).mapToObj(i -> prefix + i).toList();
        Resends.writeAll(keys, key -> send(node, "PUT", key, quorum).status());
        keys.forEach(key -> expected.put(key, key));
    }

    private void delete(int node, int from, int to) {
        for (int i = from; i < to; i++) {
            String context =
                    Objects.requireNonNull(send(node, "GET", "old" + i, "local").context());
            cluster.client(node)
                    .request(
                            "DELETE",
                            "/v1/kv/b/old" + i,
                            Map.of("Coterie-Quorum", "local", "Coterie-Context", context),
                            null)
                    .requireSuccess();
            expected.put("old" + i, DELETED);
        }
    }

    /** A retried write may have left equal siblings, so only the key's presence is compared. */
    private void assertExpectedState(int node, String quorum) {
        expected.forEach((key, value) ->
                assertThat(send(node, "GET", key, quorum).status())
                        .as(key)
                        .isIn(value.equals(DELETED) ? List.of(404) : List.of(200, 300)));
    }

    private void awaitSafe(int node) {
        await(
                "the cluster is safe",
                () ->
                        cluster.getJson(node, "/v1/cluster/safety")
                                .path("verdict")
                                .asString()
                                .equals("safe"));
    }

    private Coterie clientOf(int firstNode) {
        return Coterie.builder(
                        IntStream.range(firstNode, firstNode + 3)
                                .mapToObj(cluster::url)
                                .toArray(String[]::new))
                .attempts(12)
                .build();
    }

    @Test
    void regionIsAddedIsolatedHealedDestroyedAndRemovedUnderLoad() throws IOException {
        Canary canary = new Canary(clientOf(HOME), "canary", true, false, true);
        canary.addRegion("home", clientOf(HOME));
        try (VerifyLoad load = new VerifyLoad(canary)) {
            load.awaitProgress();
            addEast();
            assertExpectedState(EAST, "local");

            cluster.isolateFirstNodes(3);
            write(HOME, "home", "local");
            write(EAST, "east", "local");
            delete(HOME, 0, 10);
            delete(EAST, 10, 20);
            load.awaitProgress();
            cluster.heal();
            awaitSafe(HOME);
            awaitSafe(EAST);
            assertExpectedState(HOME, "local");
            assertExpectedState(EAST, "local");
            runFromManual(HOME, "verify --duration 10s");

            write(EAST, "global", "strict");
            IntStream.range(EAST, EAST + 3).forEach(cluster::kill);
            await("east is unreachable", () -> run(HOME, "status").out().contains("0 of 3"));
            runFromManual(HOME, "remove --region east --wait");
            awaitSafe(HOME);
            load.awaitProgress();
            load.stopAndAssertPassed();
        }
        assertExpectedState(HOME, "strict");
    }

    @Test
    void regionIsDecommissionedWithItsLatestWrites() throws IOException {
        addEast();
        write(EAST, "east", "local");
        delete(EAST, 0, 10);

        runFromManual(HOME, "leave --region east --wait");

        assertExpectedState(HOME, "local");
        assertThat(Objects.requireNonNull(cluster.process(EAST)).exitStatus()).isZero();
    }

    @Test
    void youngerRegionRecoversAfterTheOlderIsDestroyed() throws IOException {
        run(HOME, "put strong copied v --strong").assertSuccess();
        addEast();
        awaitSafe(HOME);
        run(HOME, "put strong replicated v --strong").assertSuccess();
        write(HOME, "global", "strict");
        delete(HOME, 0, 10);
        awaitSafe(HOME);
        IntStream.range(HOME, HOME + 3).forEach(cluster::kill);
        write(EAST, "east", "local");

        continueWithoutHome();

        assertExpectedState(EAST, "strict");
        assertThat(run(EAST, "get strong copied --strong").assertSuccess()).startsWith("v");
        assertThat(run(EAST, "get strong replicated --strong").assertSuccess()).startsWith("v");
    }

    private void continueWithoutHome() throws IOException {
        List<String> recover = new ArrayList<>(List.of("recover"));
        String clusterId = cluster.client(EAST).clusterId();
        for (int node = EAST; node < EAST + 3; node++) {
            cluster.kill(node);
            recover.addAll(List.of("--data", cluster.dataDirectory(node).toString()));
        }
        recover.addAll(List.of("--confirm", clusterId));
        CliResult.run(recover.toArray(String[]::new)).assertSuccess();
        List<NodeUnderTest> survivors =
                IntStream.range(EAST, EAST + 3)
                        .mapToObj(node -> cluster.join(node, EAST, "--region", "east"))
                        .toList();
        for (int node = EAST; node < EAST + 3; node++) {
            cluster.awaitNotReady(node, "unreachable or awaiting repair");
        }
        await("east is reachable", () -> run(EAST, "status").out().contains("3 of 3"));
        runFromManual(EAST, "remove --region home");
        await("the loss is reported", () -> run(EAST, "status").out().contains("too few replicas"));
        run(EAST, "accept-loss --epoch " + cluster.client(EAST).status().epoch()).assertSuccess();
        await("home is removed", () -> cluster.client(EAST).status().members().size() == 3);
        survivors.forEach(node -> assertThat(node.nextLine()).startsWith("ready "));
        awaitSafe(EAST);
    }

    @Test
    void olderRegionThatWasOnlyCutOffStopsOnceToldAndStaysStopped() throws IOException {
        run(HOME, "put strong k old --strong").assertSuccess();
        addEast();
        awaitSafe(HOME);
        cluster.isolateFirstNodes(3);
        continueWithoutHome();

        cluster.heal();
        assertHomeExitsAsRemoved();
        run(EAST, "put strong k new --strong").assertSuccess();

        cluster.isolateFirstNodes(3);
        IntStream.range(HOME, EAST).forEach(cluster::launch);
        assertHomeExitsAsRemoved();
    }

    private void assertHomeExitsAsRemoved() {
        for (int node = HOME; node < EAST; node++) {
            NodeUnderTest process = Objects.requireNonNull(cluster.process(node));
            assertThat(process.exitStatus()).isEqualTo(3);
            assertThat(process.nextLine()).startsWith("(end of output)");
        }
    }
}

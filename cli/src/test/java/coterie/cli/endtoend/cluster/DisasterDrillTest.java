package coterie.cli.endtoend.cluster;

import static coterie.cli.testkit.PartitionableCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.DynamoClient;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.NodeUnderTest;
import coterie.cli.testkit.PartitionableCluster;
import coterie.cli.testkit.S3Settings;
import coterie.cli.testkit.SeaweedFs;
import coterie.cli.testkit.TestTables;
import coterie.client.Coterie;
import coterie.client.Lock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows the manual through two disasters with real processes: the older region is lost and added
 * again, and then everything is lost and restored from S3.
 */
@Tag("long")
@Tag("regions")
@Timeout(900)
class DisasterDrillTest {
    private static final Path DOCS =
            Path.of(Objects.requireNonNull(System.getProperty("coterie.root")), "docs");
    private static final String BACKUP = "s3://backups/monday";
    private static final int HOME = 0;
    private static final int EAST = 3;
    private static final int NEW_HOME = 6;
    private static final int KEYS = 10;

    @TempDir private Path directory;
    @AutoClose private PartitionableCluster cluster;

    /** Each stage of the drill writes buckets and a table of its own. */
    private final List<String> stages = new ArrayList<>();

    private long lastFencingToken;

    @Test
    void dataSurvivesTheLossOfARegionAndThenOfTheCluster() throws IOException {
        cluster = new PartitionableCluster(subdirectory("first"), 3, 9, "--partitions", "16");
        cluster.setRoundTripToJoiners(Duration.ofMillis(80));
        cluster.startAll();
        write(HOME, "alone");
        addRegion("east", EAST, HOME);
        cluster.isolateFirstNodes(3);
        write(HOME, "isolated");
        cluster.heal();
        awaitSafe(HOME);

        IntStream.range(HOME, EAST).forEach(cluster::kill);
        recoverVoters();
        removeHome();
        assertAllData(EAST);
        write(EAST, "continued");
        addRegion("home", NEW_HOME, EAST);
        assertAllData(NEW_HOME);

        try (SeaweedFs s3 = new SeaweedFs(subdirectory("s3"));
                S3Settings _ = s3.settings()) {
            run(
                    EAST,
                    documented("backup.md", "backup-all " + BACKUP + " --work /var/tmp")
                            .replace("/var/tmp", subdirectory("work").toString()));
            assertFencingTokenRises(EAST);
            cluster.close();
            cluster = new PartitionableCluster(subdirectory("second"), 3).startAll();
            run(
                    HOME,
                    documented("backup.md", "restore-all /backups/monday --check")
                            .replace("/backups/monday", BACKUP));
            run(
                    HOME,
                    documented("backup.md", "restore-all /backups/monday")
                                    .replace("/backups/monday", BACKUP)
                            + " --work "
                            + subdirectory("progress"));
        }
        assertAllData(HOME);
    }

    private void addRegion(String name, int firstNode, int contact) throws IOException {
        for (int node = firstNode; node < firstNode + 3; node++) {
            assertThat(cluster.join(node, contact, "--region", name, "--standby").nextLine())
                    .startsWith("ready ");
        }
        run(
                contact,
                documented("regions.md", "set --region east --weight 1 --wait")
                        .replace("east", name));
        run(contact, documented("regions.md", "verify --duration 10s"));
        awaitSafe(contact);
    }

    /** Steps 1 to 5 of "Lost voters". */
    private void recoverVoters() throws IOException {
        String clusterId = cluster.client(EAST).clusterId();
        for (int node = EAST; node < NEW_HOME; node++) {
            NodeUnderTest process = Objects.requireNonNull(cluster.process(node));
            process.terminate();
            assertThat(process.exitStatus()).isZero();
        }
        String export =
                documented("failures.md", "recover --data /var/lib/coterie --export n2.agreement");
        run(onMachine(EAST + 1, export));
        run(onMachine(EAST + 2, export.replace("n2", "n3")));
        String recover =
                onMachine(
                        EAST,
                        documented(
                                        "failures.md",
                                        "recover --data /var/lib/coterie --with n2.agreement")
                                + " --with n3.agreement");
        CliResult plan = CliResult.run(recover.split(" ", -1));
        assertThat(plan.out() + plan.err()).contains("--confirm " + clusterId);
        run(recover + " --confirm " + clusterId);
        for (int node = EAST; node < NEW_HOME; node++) {
            var _ = cluster.join(node, EAST, "--region", "east");
        }
        for (int node = EAST; node < NEW_HOME; node++) {
            cluster.awaitNotReady(node, "unreachable or awaiting repair");
        }
    }

    private String onMachine(int node, String command) {
        return command.replaceAll("n\\d\\.agreement", directory + "/$0")
                .replace("/var/lib/coterie", cluster.dataDirectory(node).toString());
    }

    private void removeHome() throws IOException {
        await("east is reachable", () -> status(EAST).contains("3 of 3"));
        run(EAST, documented("regions.md", "remove --region home"));
        await("the loss is reported", () -> status(EAST).contains("too few replicas"));
        run(
                EAST,
                documented("failures.md", "accept-loss --epoch 1000014")
                        .replace("1000014", String.valueOf(cluster.client(EAST).status().epoch())));
        await("home is removed", () -> cluster.client(EAST).status().members().size() == 3);
        awaitSafe(EAST);
    }

    private void write(int node, String stage) {
        for (int i = 0; i < KEYS; i++) {
            run(node, "put %s k%s ordinary%2$s".formatted(stage, i));
            run(node, "put %s k%s strong%2$s --strong".formatted(stage, i));
            run(node, "update " + stage + " map --increment total=1");
        }
        run(node, "delete " + stage + " k0");
        TestTables.create(cluster.client(node), stage, KEYS);
        stages.add(stage);
        assertFencingTokenRises(node);
    }

    private void assertFencingTokenRises(int node) {
        try (Coterie client = Coterie.builder(cluster.url(node)).build();
                Lock lock = client.lock("drill").acquire().join()) {
            assertThat(lock.token()).isGreaterThan(lastFencingToken);
            lastFencingToken = lock.token();
        }
    }

    private void assertAllData(int node) {
        assertFencingTokenRises(node);
        for (String stage : stages) {
            for (int i = 1; i < KEYS; i++) {
                assertThat(run(node, "get " + stage + " k" + i)).isEqualTo("ordinary" + i);
                assertThat(run(node, "get " + stage + " k" + i + " --strong"))
                        .isEqualTo("strong" + i);
            }
            assertThat(cluster.client(node).get("/v1/kv/" + stage + "/k0").status()).isEqualTo(404);
            assertThat(run(node, "get " + stage + " map")).contains("\"total\":" + KEYS + "}");
            await(
                    "the index is active",
                    () ->
                            new DynamoClient(cluster.client(node))
                                    .call(
                                            "DescribeTable",
                                            DynamoClient.object().put("TableName", stage))
                                    .findPath("IndexStatus")
                                    .asString()
                                    .equals("ACTIVE"));
            assertThat(TestTables.countItems(cluster.client(node), stage)).isEqualTo(KEYS);
        }
    }

    private void awaitSafe(int node) {
        await("the cluster is safe", () -> status(node).startsWith("health: safe"));
    }

    private String status(int node) {
        return CliResult.run("status", "--url", cluster.url(node)).out();
    }

    /** Returns the command, which the page must have in exactly this form. */
    private static String documented(String page, String command) throws IOException {
        assertThat(Files.readString(DOCS.resolve(page))).contains("./coterie " + command);
        return command;
    }

    private String run(int node, String command) {
        return run(command + " --url " + cluster.url(node));
    }

    private static String run(String command) {
        return CliResult.run(command.split(" ", -1)).assertSuccess().strip();
    }

    private Path subdirectory(String name) throws IOException {
        return Files.createDirectory(directory.resolve(name));
    }
}

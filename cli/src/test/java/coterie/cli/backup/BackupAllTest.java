package coterie.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.cli.testkit.NodeUnderTest;
import coterie.cli.testkit.PartitionableCluster;
import coterie.cli.testkit.S3Settings;
import coterie.config.SettingSources;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nightly backups of clusters in trouble. */
@Tag("ci")
class BackupAllTest {

    @TempDir private Path data;
    @TempDir private Path backups;
    @AutoClose private EmbeddedCluster cluster;

    private void start(int nodesPerRegion, int regions) throws Exception {
        cluster =
                new EmbeddedCluster(data, nodesPerRegion, regions, new SettingSources())
                        .awaitClusterId();
        PartitionableCluster.await(
                "the upgrade is final",
                () ->
                        cluster.api(0)
                                        .request(
                                                "PATCH",
                                                "/v1/buckets/orders",
                                                Map.of(),
                                                "{\"r\":1}".getBytes(UTF_8))
                                        .status()
                                == 200);
        cluster.run(0, "put", "orders", "ann", "tea", "--w=all").assertSuccess();
        if (nodesPerRegion > 1) {
            cluster.awaitSafe();
        }
    }

    private CliResult backUp(int node, String option) {
        return cluster.run(
                node, "backup-all", backups, "--keep-last=1", "--retry-delay=100ms", option);
    }

    private static String locationOf(CliResult backup) {
        assertThat(backup.out()).as(backup.err()).isNotEmpty();
        return backup.out().split(": ", 2)[0];
    }

    private boolean reportsBackup(int node) {
        return !new String(cluster.api(node).get("/metrics").body(), UTF_8)
                .contains("\ncoterie_backup_last_timestamp_seconds 0");
    }

    @Test
    void aBucketWithoutReplicasNeitherBlocksTheRestNorDisplacesACompleteBackup() throws Exception {
        start(3, 1);
        cluster.api(0)
                .request(
                        "PUT",
                        "/v1/buckets/cache?forget=earlier-n",
                        Map.of(),
                        "{\"n\":1}".getBytes(UTF_8))
                .requireSuccess();
        String complete = locationOf(backUp(0, "--allow-missing"));
        cluster.kill(2);

        CliResult partial = backUp(0, "--allow-missing");

        assertThat(partial.status()).isEqualTo(1);
        assertThat(partial.err()).contains("incomplete: ", "cache: ");
        CliResult check = CliResult.run("restore-all", locationOf(partial), "--check");
        assertThat(check.status()).isEqualTo(1);
        assertThat(check.out()).contains("the backup is incomplete", "1 key");
        assertThat(check.err()).contains("incomplete", "cache: ");
        CliResult.run("restore-all", complete, "--check").assertSuccess();
        cluster.start(2);
        assertThat(reportsBackup(2)).isTrue();
        assertThat(cluster.run(0, "status").out()).containsPattern("last backup: \\S+Z\n");
    }

    @Test
    void oneOfThreeMembersIsTooFewForACompleteBackup() throws Exception {
        start(3, 1);
        cluster.kill(2);
        cluster.run(0, "put", "orders", "bob", "milk").assertSuccess();
        String complete = locationOf(backUp(0, "--allow-missing"));
        cluster.kill(1);

        CliResult partial = backUp(0, "--allow-missing");

        assertThat(partial.status()).isEqualTo(1);
        assertThat(partial.err()).contains("incomplete: ", "orders: ", "[n2, n3]");
        assertThat(CliResult.run("restore-all", complete, "--check").assertSuccess())
                .contains("2 keys");
    }

    @Test
    void theLastBackupOfAllMembersStaysWhileOneIsMissing() throws Exception {
        start(3, 1);
        String ofAll = locationOf(backUp(0, "--allow-missing"));
        cluster.kill(2);

        backUp(0, "--allow-missing").assertSuccess();
        String last = locationOf(backUp(0, "--allow-missing"));

        assertThat(backups.toFile().listFiles())
                .containsExactlyInAnyOrder(Path.of(ofAll).toFile(), Path.of(last).toFile());
    }

    @Test
    void aMemberWithAStoppedShardIsLeftOutOnlyOnRequest() throws Exception {
        start(3, 1);
        cluster.stop(2);
        // With a file in its place, the shard cannot be opened again.
        Files.move(data.resolve("n3/shard-0"), data.resolve("lost"));
        Files.createFile(data.resolve("n3/shard-0"));
        cluster.start(2);
        PartitionableCluster.await(
                "n3 is ready", () -> cluster.api(2).get("/health/ready").status() == 200);

        assertThat(backUp(0, "--work=" + data).err())
                .contains("backup-failed", "a shard has stopped", "--allow-missing", "without n3");

        CliResult allowed = backUp(0, "--allow-missing");

        allowed.assertSuccess();
        assertThat(allowed.err()).containsPattern("left out: n3 .*a shard has stopped");
    }

    @Test
    void aRingChangeOrItsDropsAreNamedWithTheWaysOut() throws Exception {
        start(5, 1);
        cluster.kill(4);
        cluster.run(0, "leave", "n1").assertSuccess();
        // Some of these reach n1's successors, which must hand them to n5 before they drop them.
        for (int key = 0; key < 40; key++) {
            cluster.run(0, "put", "orders", "k" + key, "v").assertSuccess();
        }

        assertThat(backUp(0, "--allow-missing").err())
                .contains("the ring is changing", "coterie cancel", "export-all");
        cluster.run(0, "export-all", data.resolve("during"), "--allow-missing").assertSuccess();

        cluster.run(0, "cancel", "--wait").assertSuccess();

        assertThat(backUp(0, "--allow-missing").err())
                .contains("has yet to drop", "start or remove", "export-all")
                .doesNotContain("the ring is changing");
        cluster.run(0, "export-all", data.resolve("after"), "--allow-missing").assertSuccess();

        cluster.start(4);
        PartitionableCluster.await(
                "the replicas are dropped", () -> cluster.api(0).status().dropping().isEmpty());
        backUp(0, "--allow-missing").assertSuccess();
    }

    @Test
    void anIsolatedRegionSavesItsOwnData() throws Exception {
        start(3, 2);
        cluster.run(0, "put", "--strong", "orders", "bob", "milk").assertSuccess();
        PartitionableCluster.await(
                "east knows of strong keys", () -> cluster.api(3).hasStrongKeys());
        IntStream.range(0, 3).forEach(cluster::kill);
        cluster.run(3, "put", "local", "eve", "coffee", "--quorum=local").assertSuccess();

        assertThat(backUp(3, "--work=" + data).err())
                .contains("backup-failed", "region home is cut off", "--allow-missing");
        assertThat(backups).isEmptyDirectory();
        CliResult saved = backUp(3, "--allow-missing");

        assertThat(saved.status()).isEqualTo(1);
        assertThat(saved.err()).contains("region home is cut off", "strong keys and tables");
        assertThat(reportsBackup(3)).isFalse();
        try (EmbeddedCluster target =
                new EmbeddedCluster(data.resolve("target"), 1, new SettingSources())
                        .awaitClusterId()) {
            CliResult restored =
                    target.run(0, "restore-all", locationOf(saved), "--work", data.resolve("work"));
            assertThat(restored.status()).isEqualTo(1);
            assertThat(restored.err()).contains("the restore has finished");
            assertThat(target.run(0, "get", "local", "eve").assertSuccess()).contains("coffee");
        }
    }

    @Test
    void theRoleBackupAllowsBackupsAndNothingElse() throws Exception {
        start(1, 1);
        String admin = tokenOption(cluster.run(0, "token", "create", "ops", "--role=admin"));
        String backup =
                tokenOption(cluster.run(0, "token", "create", "job", "--role=backup", admin));
        String writer =
                tokenOption(cluster.run(0, "token", "create", "app", "--role=write", admin));

        backUp(0, backup).assertSuccess();
        String last = locationOf(backUp(0, admin));
        cluster.run(0, "backup", data.resolve("n1.zip"), backup).assertSuccess();

        assertThat(
                        List.of(
                                backUp(0, writer),
                                cluster.run(0, "get", "orders", "ann", backup),
                                cluster.run(0, "put", "orders", "ann", "v", backup),
                                cluster.run(0, "token", "revoke", "app", backup)))
                .allSatisfy(result -> assertThat(result.err()).contains("forbidden"));
        assertThat(backups.toFile().listFiles()).containsExactly(Path.of(last).toFile());
        assertThat(cluster.run(0, "token", "create", "x", "--role=backup:orders", admin).err())
                .contains("'orders'");
    }

    private String tokenOption(CliResult created) throws IOException {
        return "--token-file="
                + Files.writeString(
                        Files.createTempFile(data, "token", ""), created.assertSuccess());
    }

    @Test
    void aBackupThatIsStoppedDuringAnOutageCleansUpAndDoesNotCount() throws Exception {
        start(1, 1);
        Set<String> objects = ConcurrentHashMap.newKeySet();
        HttpServer s3 = startFailingS3(objects);
        Map<String, String> variables =
                Map.of(
                        "AWS_ENDPOINT_URL_S3",
                        "http://127.0.0.1:" + s3.getAddress().getPort(),
                        "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS",
                        "false",
                        "AWS_ACCESS_KEY_ID",
                        S3Settings.ACCESS_KEY,
                        "AWS_SECRET_ACCESS_KEY",
                        S3Settings.SECRET,
                        "AWS_EC2_METADATA_DISABLED",
                        "true",
                        "AWS_CONFIG_FILE",
                        "/dev/null",
                        "AWS_SHARED_CREDENTIALS_FILE",
                        "/dev/null");
        try (NodeUnderTest command =
                NodeUnderTest.start(
                        data,
                        List.of(),
                        variables,
                        "backup-all",
                        "s3://backups/monday",
                        "--work=" + backups,
                        "--url=" + cluster.url(0))) {
            PartitionableCluster.await(
                    "an upload fails", () -> command.stderr().contains("retrying"));
            assertThat(backups).isNotEmptyDirectory();
            command.terminate();
            assertThat(command.exitStatus()).isNotZero();
        } finally {
            s3.stop(0);
        }

        assertThat(backups).isEmptyDirectory();
        assertThat(objects).isEmpty();
        assertThat(reportsBackup(0)).isFalse();
        assertThat(cluster.run(0, "status").out()).contains("last backup: none");
    }

    /** It stores data files, but reports a failure for them. */
    private static HttpServer startFailingS3(Set<String> objects) throws IOException {
        HttpServer s3 =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        s3.createContext(
                "/",
                exchange -> {
                    String path = exchange.getRequestURI().getPath();
                    exchange.getRequestBody().readAllBytes();
                    int status =
                            switch (exchange.getRequestMethod()) {
                                case "PUT" -> {
                                    objects.add(path);
                                    yield path.endsWith(".gz") ? 502 : 200;
                                }
                                case "DELETE" -> objects.remove(path) ? 200 : 404;
                                default -> objects.contains(path) ? 200 : 404;
                            };
                    exchange.sendResponseHeaders(status, status == 404 ? 0 : -1);
                    if (status == 404) {
                        exchange.getResponseBody()
                                .write("<Error><Code>NoSuchKey</Code></Error>".getBytes(UTF_8));
                    }
                    exchange.close();
                });
        s3.start();
        return s3;
    }
}

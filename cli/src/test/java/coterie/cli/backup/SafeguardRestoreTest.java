package coterie.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ResponseJson;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.cli.testkit.PartitionableCluster;
import coterie.config.Setting;
import coterie.config.SettingSources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Access tokens and fencing tokens after the loss of a cluster. */
@Tag("ci")
class SafeguardRestoreTest {

    @TempDir private static Path directory;
    private static Path backup;
    private static String admin;
    private static String writer;
    private static long highestFencingToken;

    @BeforeAll
    static void backUpAndLoseACluster() throws Exception {
        backup = directory.resolve("backup");
        try (EmbeddedCluster lost = start("lost")) {
            String map =
                    "[{\"map\":\"eyJmbGFncyI6WyJmIl19\"},{\"contentType\":\"a/b\",\"base64\":\"\"}]";
            PartitionableCluster.await(
                    "a map is stored beside a value",
                    () -> send(lost.api(0), "PUT", "/v1/kv-restore/pay/ann", map).status() == 204);
            admin = lost.run(0, "token", "create", "ops", "--role=admin").assertSuccess().strip();
            lost.run(0, "token", "create", "app", "--role=write:pay", option(admin))
                    .assertSuccess();
            writer = lost.run(0, "token", "rotate", "app", option(admin)).assertSuccess().strip();
            lost.run(0, "backup-all", backup, option(admin)).assertSuccess();
            lost.run(0, "backup", directory.resolve("n1.zip"), option(admin)).assertSuccess();
            lost.run(0, "export-all", directory.resolve("dump"), option(admin)).assertSuccess();
            for (int i = 0; i < 3; i++) {
                highestFencingToken = nextFencingToken(as(admin, lost));
            }
        }
    }

    private static EmbeddedCluster start(String name) throws Exception {
        return new EmbeddedCluster(directory.resolve(name), 1, new SettingSources())
                .awaitClusterId();
    }

    private static String option(String token) throws IOException {
        return "--token-file="
                + Files.writeString(Files.createTempFile(directory, "token", ""), token);
    }

    private static ApiClient as(String token, EmbeddedCluster cluster) {
        return cluster.api(0).withHeader("Authorization", "Bearer " + token);
    }

    private static ApiClient.ApiResponse send(
            ApiClient api, String method, String path, String body) {
        return api.request(
                method, path, Map.of(ApiClient.TIMEOUT_HEADER, "30000"), body.getBytes(UTF_8));
    }

    private static long nextFencingToken(ApiClient api) {
        long token =
                ResponseJson.parse(
                                send(api, "POST", "/v1/locks/audit", "{\"owner\":\"ann\"}")
                                        .requireSuccess()
                                        .body())
                        .path("token")
                        .asLong();
        send(api, "DELETE", "/v1/locks/audit?token=" + token, "").requireSuccess();
        return token;
    }

    private static CliResult restore(EmbeddedCluster cluster, String... options) {
        return cluster.run(
                0,
                Stream.concat(
                                Stream.of("restore-all", backup.toString(), "--work=" + directory),
                                Stream.of(options))
                        .toArray());
    }

    @Test
    void eachRestoreRaisesFencingTokensAndWarnsOfOpenData() throws Exception {
        long highest = highestFencingToken;
        for (String name : List.of("first", "second")) {
            try (EmbeddedCluster cluster = start(name)) {
                assertThat(nextFencingToken(cluster.api(0))).isOne();
                assertThat(restore(cluster, "--allow-open").err())
                        .contains("without an access token", "2 access tokens");
                send(cluster.api(0), "POST", "/v1/cluster/fencing-floor", "{\"floor\":0}")
                        .requireSuccess();
                long token = nextFencingToken(cluster.api(0));
                assertThat(token).isGreaterThan(highest).isLessThan(1L << 53);
                highest = token;
            }
        }
    }

    @Test
    void eachRestoreOfAllNodesRaisesFencingTokens() throws Exception {
        long highest = highestFencingToken;
        for (String name : List.of("nodes", "nodes-again")) {
            CliResult.run(
                            "restore",
                            "--whole-cluster",
                            "--id=n1",
                            "--data=" + directory.resolve(name + "/n1"),
                            directory.resolve("n1.zip").toString())
                    .assertSuccess();
            try (EmbeddedCluster cluster =
                    new EmbeddedCluster(directory.resolve(name), 1, new SettingSources())) {
                long token = nextFencingToken(as(admin, cluster));
                assertThat(token).isGreaterThan(highest);
                highest = token;
            }
        }
    }

    @Test
    void anImportRaisesFencingTokensEvenAboveAFloorThatIsAheadOfTheClock() throws Exception {
        long highest;
        Path dump = directory.resolve("second-dump");
        Path nodeBackup = directory.resolve("imported.zip");
        Path converted = directory.resolve("converted");
        try (EmbeddedCluster cluster = start("imported")) {
            cluster.run(0, "import-all", directory.resolve("dump"), "--allow-open").assertSuccess();
            assertThat(nextFencingToken(cluster.api(0))).isGreaterThan(highestFencingToken);

            send(
                            cluster.api(0),
                            "POST",
                            "/v1/cluster/fencing-floor",
                            "{\"floor\":8000000000000000}")
                    .requireSuccess();
            cluster.run(0, "export-all", dump).assertSuccess();
            cluster.run(0, "backup", nodeBackup).assertSuccess();
            highest = nextFencingToken(cluster.api(0));
        }
        CliResult.run("export-all", converted.toString(), "--from-backups=" + nodeBackup)
                .assertSuccess();
        for (Path export : List.of(dump, converted)) {
            try (EmbeddedCluster cluster = start("from-" + export.getFileName())) {
                cluster.run(0, "import-all", export).assertSuccess();
                assertThat(nextFencingToken(cluster.api(0))).isGreaterThan(highest);
            }
        }
    }

    @Test
    void tokensComeBeforeTheDataAndNeverLockTheCallerOut() throws Exception {
        try (EmbeddedCluster cluster = start("tokens")) {
            assertThat(restore(cluster, "--tokens").err()).contains("lock you out");
            for (String token : List.of(writer, "ops." + "x".repeat(32))) {
                assertThat(restore(cluster, "--tokens", option(token)).err())
                        .contains("lock you out");
            }
            assertThat(cluster.api(0).get("/v1/kv/pay/ann").status()).isEqualTo(404);

            restore(cluster, "--tokens", option(admin)).assertSuccess();

            assertThat(cluster.api(0).get("/v1/kv/pay/ann").status()).isEqualTo(401);
            assertThat(as(writer, cluster).get("/v1/kv/pay/ann").status()).isEqualTo(300);
            assertThat(as(writer, cluster).get("/v1/kv/other/ann").status()).isEqualTo(403);
            assertThat(restore(cluster, "--tokens", "--only-missing", option(admin)).err())
                    .contains("restored 2 access tokens");

            send(as(writer, cluster), "DELETE", "/v1/kv/pay/ann", "").requireSuccess();
            CliResult asWriter = restore(cluster, option(writer));
            assertThat(asWriter.status()).isOne();
            assertThat(asWriter.err()).contains("locks may repeat", "needs the role admin:pay");
        }
    }

    @Test
    void aNameThatIsTakenKeepsItsTokenAndBadRequestsChangeNothing() throws Exception {
        try (EmbeddedCluster cluster = start("taken")) {
            String own =
                    cluster.run(0, "token", "create", "app", "--role=admin")
                            .assertSuccess()
                            .strip();
            assertThat(restore(cluster, "--tokens", option(own)).err())
                    .contains("taken: [\"app\"]");
            assertThat(as(writer, cluster).get("/v1/caller").status()).isEqualTo(401);

            ApiClient api = as(admin, cluster);
            for (String body :
                    List.of(
                            "",
                            "[",
                            "[]",
                            "[{}]",
                            "[{\"map\":\"e30=\"}]",
                            "[{\"map\":\"?\"}]",
                            "[{\"contentType\":\"\\u0000entry\",\"base64\":\"\"}]",
                            "{\"floor\":-1}",
                            "{\"floor\":9000000000000001}",
                            "{\"tokens\":[{\"name\":\"a\",\"hash\":\"x\",\"roles\":[\"read\"]}]}")) {
                assertThat(
                                List.of(
                                        send(api, "PUT", "/v1/kv-restore/pay/new", body),
                                        send(api, "POST", "/v1/tokens", body),
                                        send(api, "POST", "/v1/cluster/fencing-floor", body)))
                        .as(body)
                        .allMatch(response -> response.status() == 400);
            }
            assertThat(send(api, "PUT", "/v1/kv-restore/pay/ann", "[{\"delete\":true}]").status())
                    .isEqualTo(409);
            assertThat(api.get("/v1/kv/pay/ann").status()).isEqualTo(300);
        }
    }

    private static void assertStaysEmpty(CliResult result, ApiClient cluster) {
        assertThat(result.status()).as(result.err()).isOne();
        assertThat(result.err()).contains("without an access token", "'pay'", "--allow-open");
        assertThat(cluster.get("/v1/kv/pay/ann").status()).isEqualTo(404);
    }

    @Test
    void protectedDataIsNotRestoredWhereItWouldBeOpen() throws Exception {
        try (EmbeddedCluster cluster = start("open")) {
            CliResult result = restore(cluster);
            assertStaysEmpty(result, cluster.api(0));
            assertThat(result.err()).contains("--tokens");
            assertThat(nextFencingToken(cluster.api(0))).isOne();

            String own =
                    option(
                            cluster.run(0, "token", "create", "own", "--role=admin")
                                    .assertSuccess());
            cluster.run(0, "token", "create", "anonymous", "--role=read:pay", own).assertSuccess();
            assertStaysEmpty(restore(cluster, own), cluster.api(0));
            assertStaysEmpty(restore(cluster, own, "--tokens"), cluster.api(0));

            restore(cluster, own, "--bucket=pay", "--as=closed").assertSuccess();
        }
    }

    @Test
    void aBackupAndAnExportRememberThatOnlyARootTokenProtectedTheirCluster() throws Exception {
        String token = "r".repeat(32);
        Path file = Files.writeString(directory.resolve("root-token"), token);
        Path saved = directory.resolve("root-backup");
        Path dump = directory.resolve("root-dump");
        SettingSources settings =
                new SettingSources().flag(Setting.ROOT_TOKEN_FILE, file.toString());
        try (EmbeddedCluster source = new EmbeddedCluster(directory.resolve("root"), 1, settings)) {
            send(as(token, source), "PUT", "/v1/kv/pay/ann", "1").requireSuccess();
            source.run(0, "backup-all", saved, option(token)).assertSuccess();
            source.run(0, "export-all", dump, option(token)).assertSuccess();
        }
        try (EmbeddedCluster target = start("rootless")) {
            CliResult result = target.run(0, "restore-all", saved, "--work", directory);

            assertStaysEmpty(result, target.api(0));
            assertThat(result.err()).contains("token create").doesNotContain("--tokens");
            assertStaysEmpty(target.run(0, "import-all", dump), target.api(0));
        }
    }

    @Test
    void protectedDataIsNotImportedWhereItWouldBeOpen() throws Exception {
        Path dump = directory.resolve("dump");
        Path converted = directory.resolve("protected");
        Path readable = directory.resolve("readable");
        CliResult.run(
                        "export-all",
                        converted.toString(),
                        "--from-backups=" + directory.resolve("n1.zip"))
                .assertSuccess();
        try (EmbeddedCluster cluster = start("import-open")) {
            assertStaysEmpty(cluster.run(0, "import-all", dump), cluster.api(0));
            assertStaysEmpty(cluster.run(0, "import-all", converted), cluster.api(0));
            assertThat(nextFencingToken(cluster.api(0))).isOne();

            String own =
                    option(
                            cluster.run(0, "token", "create", "own", "--role=admin")
                                    .assertSuccess());
            cluster.run(0, "import-all", dump, own).assertSuccess();
            cluster.run(0, "token", "create", "anonymous", "--role=read:pay", own).assertSuccess();
            assertThat(cluster.run(0, "import-all", dump, own).err())
                    .contains("not-imported", "revoke 'anonymous'");
            cluster.run(0, "export-all", readable, own).assertSuccess();
        }
        try (EmbeddedCluster cluster = start("import-readable")) {
            cluster.run(0, "import-all", readable).assertSuccess();
        }
    }

    @Test
    void backupsAndExportsAreOnlyForTheirOwner() throws IOException {
        Path converted = directory.resolve("private");
        CliResult.run(
                        "export-all",
                        converted.toString(),
                        "--from-backups=" + directory.resolve("n1.zip"))
                .assertSuccess();
        for (Path root :
                List.of(
                        backup,
                        directory.resolve("n1.zip"),
                        directory.resolve("dump"),
                        converted)) {
            try (Stream<Path> paths = Files.walk(root)) {
                for (Path path : paths.toList()) {
                    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(path)))
                            .as(path.toString())
                            .endsWith("------");
                }
            }
        }
    }
}

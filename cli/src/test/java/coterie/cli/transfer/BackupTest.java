package coterie.cli.transfer;

import static coterie.cli.testkit.PartitionableCluster.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.cli.testkit.TestTables;
import coterie.cli.testkit.VerifyLoad;
import coterie.client.Bucket;
import coterie.client.Codec;
import coterie.client.Coterie;
import coterie.client.Request;
import coterie.client.Versioned;
import coterie.config.Setting;
import coterie.config.SettingSources;
import coterie.storage.lmdb.LockedDirectory;
import coterie.verify.Canary;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests backing up running nodes, and restoring them. */
@Tag("ci")
class BackupTest {

    private static final int KEYS = 60;

    @TempDir private Path directory;

    private static Bucket<String> ordinaryBucket(Coterie client) {
        return client.with("Coterie-W", "all").bucket("b", Codec.TEXT, String::concat);
    }

    private static void writeTestValues(Coterie client) {
        for (int i = 0; i < KEYS; i++) {
            ordinaryBucket(client).add("k" + i, "v" + i).join();
            client.strongBucket("b", Codec.TEXT).put("k" + i, "s" + i).join();
        }
        client.send(
                        Request.of("PUT", "/v1/buckets/configured")
                                .withBody("application/json", "{\"n\":2}".getBytes(UTF_8)))
                .join()
                .successful();
    }

    private static void assertTestValuesPresent(EmbeddedCluster cluster) {
        Coterie client = cluster.client();
        for (int i = 0; i < KEYS; i++) {
            assertThat(
                            ordinaryBucket(client.with("Coterie-Quorum", "strict"))
                                    .get("k" + i)
                                    .join()
                                    .value())
                    .contains("v" + i);
            assertThat(
                            client.strongBucket("b", Codec.TEXT)
                                    .update("k" + i, previous -> previous.orElseThrow() + "!")
                                    .join()
                                    .value())
                    .contains("s" + i + "!");
        }
        assertThat(cluster.api(0).bucketProperties("configured").path("n").asInt()).isEqualTo(2);
    }

    private Path backUp(EmbeddedCluster cluster, int node) {
        Path file = directory.resolve(node + ".zip");
        cluster.run(node, "backup", file).assertSuccess();
        return file;
    }

    private void killN3AndRemoveItsDirectory(EmbeddedCluster cluster) throws IOException {
        cluster.kill(2);
        Files.move(directory.resolve("n3"), directory.resolve("lost"));
        await(
                "n3 is unreachable",
                () ->
                        !cluster.api(0)
                                .getJson("/v1/cluster")
                                .at("/members/2/reachable")
                                .asBoolean());
    }

    private static SettingSources fastProbes() {
        return new SettingSources().flag(Setting.PROBE_INTERVAL, "200ms");
    }

    @Test
    void nodeRestoredUnderLoadViolatesNoGuarantee() throws Exception {
        try (EmbeddedCluster cluster =
                new EmbeddedCluster(directory, 3, fastProbes()).awaitClusterId()) {
            writeTestValues(cluster.client());
            Canary canary = new Canary(cluster.client(), "canary", true, false, false);
            try (VerifyLoad load = new VerifyLoad(canary)) {
                load.awaitProgress();
                Path file = backUp(cluster, 2);
                assertThat(
                                cluster.run(
                                                0,
                                                "restore",
                                                file,
                                                "--data",
                                                directory.resolve("early"))
                                        .err())
                        .contains("n3 is running");
                load.awaitProgress();
                killN3AndRemoveItsDirectory(cluster);
                assertThat(
                                cluster.run(0, "restore", file, "--data", directory.resolve("lost"))
                                        .err())
                        .contains("not empty");
                cluster.run(0, "restore", file, "--data", directory.resolve("n3")).assertSuccess();
                cluster.start(2);
                load.awaitProgress();
                load.stopAndAssertPassed();
            }
            await(
                    "the restored directory has taken over",
                    () ->
                            cluster.api(0)
                                    .getJson("/v1/cluster")
                                    .at("/members/2/takeover")
                                    .isObject());
            await(
                    "n3 has the strong keys",
                    () ->
                            cluster.api(2)
                                            .getJson("/v1/node")
                                            .at("/strong/learningPartitions")
                                            .asInt(1)
                                    == 0);
            cluster.kill(0);
            assertThat(cluster.client().strongBucket("b", Codec.TEXT).get("k1").join().value())
                    .contains("s1");
        }
    }

    @Test
    void backupFromBeforePurgedDeleteIsRejected() throws Exception {
        SettingSources fastPurge =
                fastProbes()
                        .flag(Setting.HINTS_MAX_AGE, "1s")
                        .flag(Setting.TOMBSTONES_MIN_AGE, "1100ms")
                        .flag(Setting.ANTI_ENTROPY_INTERVAL, "1s");
        try (EmbeddedCluster cluster =
                new EmbeddedCluster(directory, 3, fastPurge).awaitClusterId()) {
            Versioned<String> written = ordinaryBucket(cluster.client()).add("k", "v").join();
            Path before = Files.move(backUp(cluster, 2), directory.resolve("before.zip"));
            ordinaryBucket(cluster.client()).delete(written).join();
            await(
                    "the tombstone is purged",
                    () ->
                            IntStream.range(0, 3)
                                    .allMatch(node ->
                                            cluster.api(node)
                                                            .getJson("/v1/node")
                                                            .at("/storage/keys")
                                                            .asInt()
                                                    == 0));
            Path after = backUp(cluster, 2);
            killN3AndRemoveItsDirectory(cluster);
            for (int node : List.of(0, 1)) {
                cluster.kill(node);
                cluster.start(node);
            }

            await(
                    "restore no longer sees n3 as running",
                    () ->
                            !cluster.run(0, "restore", before, "--data", directory.resolve("n3"))
                                    .err()
                                    .contains("n3 is running"));
            assertThat(cluster.run(0, "restore", before, "--data", directory.resolve("n3")).err())
                    .contains("values would reappear", "--accept-old-copy", "last copy");
            cluster.run(0, "restore", after, "--data", directory.resolve("spare")).assertSuccess();

            cluster.kill(1);
            Object[] restore = {"restore", after, "--data", directory.resolve("n3")};
            assertThat(cluster.run(0, restore).err()).contains("n2", "--allow-missing");
            assertThat(
                            cluster.run(
                                            0,
                                            "restore",
                                            before,
                                            "--data",
                                            directory.resolve("n3"),
                                            "--allow-missing",
                                            "--accept-old-copy")
                                    .err())
                    .contains("warning: n2 was not asked", "values would reappear");
            cluster.start(1);
            cluster.start(2);
            await(
                    "status records the acceptance",
                    () ->
                            cluster.run(2, "status")
                                    .out()
                                    .contains("n3 was started from an old copy"));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 2})
    void clusterIsRestoredWithNewIdFromAllOrMostBackups(int count) throws Exception {
        List<String> files = new ArrayList<>();
        JsonNode id;
        try (EmbeddedCluster cluster =
                new EmbeddedCluster(directory, 3, fastProbes()).awaitClusterId()) {
            writeTestValues(cluster.client());
            TestTables.create(cluster.api(0), "orders", 10);
            id = cluster.api(0).getJson("/v1/cluster").path("cluster");
            for (int node = 0; node < count; node++) {
                files.add(backUp(cluster, node).toString());
            }
        }
        CliResult tooFew = restoreWholeCluster("n1", files.subList(0, 1));
        assertThat(tooFew.status()).isOne();
        assertThat(tooFew.err()).contains("no backup of [n2, n3]", "--allow-missing");
        assertThat(directory.resolve("restored")).doesNotExist();
        for (String node : List.of("n1", "n2", "n3")) {
            Collections.rotate(files, 1);
            restoreWholeCluster(node, files).assertSuccess();
        }
        try (LockedDirectory old = LockedDirectory.acquire(directory.resolve("n1"));
                LockedDirectory restored =
                        LockedDirectory.acquire(directory.resolve("restored/n1"))) {
            assertThat(restored.cluster())
                    .as("the bootstrap id, which must exclude the old cluster's nodes")
                    .isNotEqualTo(old.cluster());
        }

        try (EmbeddedCluster cluster =
                new EmbeddedCluster(directory.resolve("restored"), 3, fastProbes())) {
            assertTestValuesPresent(cluster);
            assertThat(TestTables.countItems(cluster.api(1), "orders")).isEqualTo(10);
            assertThat(cluster.api(0).getJson("/v1/cluster").path("cluster")).isNotEqualTo(id);
        }
    }

    private CliResult restoreWholeCluster(String node, List<String> files) {
        return CliResult.run(
                Stream.concat(
                                Stream.of(
                                        "restore",
                                        "--whole-cluster",
                                        "--id=" + node,
                                        "--data=" + directory.resolve("restored").resolve(node)),
                                files.stream())
                        .toArray(String[]::new));
    }

    @Test
    void failedBackupKeepsOldFileAndCorruptBackupCreatesNoDirectory() throws Exception {
        try (EmbeddedCluster cluster =
                new EmbeddedCluster(directory, 1, fastProbes()).awaitClusterId()) {
            writeTestValues(cluster.client());
            Path file = backUp(cluster, 0);
            byte[] complete = Files.readAllBytes(file);
            cluster.kill(0);
            assertThat(cluster.run(0, "backup", file).status()).isEqualTo(1);
            assertThat(file).hasBinaryContent(complete);
            assertThat(directory).isDirectoryNotContaining("glob:**.part");

            byte[] flipped = complete.clone();
            flipped[complete.length - 500] ^= 1;
            for (byte[] corrupt : List.of(flipped, Arrays.copyOf(complete, complete.length - 30))) {
                assertThat(
                                restoreWholeCluster(
                                                "n1",
                                                List.of(Files.write(file, corrupt).toString()))
                                        .err())
                        .contains("is not a complete backup");
                assertThat(directory.resolve("restored")).doesNotExist();
            }
        }
    }

    @Test
    void interruptedExportAllAndImportAllResume() throws Exception {
        Path dump = directory.resolve("dump");
        try (EmbeddedCluster from =
                        new EmbeddedCluster(directory, 3, fastProbes()).awaitClusterId();
                EmbeddedCluster to =
                        new EmbeddedCluster(directory.resolve("other"), 1, fastProbes())
                                .awaitClusterId()) {
            writeTestValues(from.client());
            assertThat(from.run(0, "export-all", dump).err()).contains("[2/2] strong b");
            ExportIndex export = Objects.requireNonNull(ExportIndex.load(dump));
            String complete = Files.readString(export.file(dump, 0));
            int firstLine = complete.indexOf('\n') + 1;
            export.save(dump, 0, "k0", firstLine);
            Files.writeString(export.file(dump, 0), complete.substring(0, firstLine + 9));
            assertThat(to.run(0, "import-all", dump).err())
                    .contains("does not contain a finished export");
            assertThat(to.run(0, "export-all", dump).err()).contains("another cluster");
            from.run(1, "export-all", dump).assertSuccess();
            assertThat(export.file(dump, 0)).hasContent(complete);

            String strong = Files.readString(export.file(dump, 1));
            Files.writeString(export.file(dump, 1), strong.substring(0, strong.indexOf('\n') + 1));
            assertThat(to.run(0, "import-all", dump).err()).contains("was exported with");
            Files.writeString(export.file(dump, 1), strong);
            assertThat(to.run(0, "import-all", dump).err())
                    .contains("[2/2]", "imported all")
                    .doesNotContain("[1/2]");
            assertTestValuesPresent(to);
        }
    }

    @Test
    void exportIncludesSingleReplicaKeysAndImportRejectsInvalidIndex() throws Exception {
        Path dump = directory.resolve("dump");
        try (EmbeddedCluster cluster =
                new EmbeddedCluster(directory, 3, fastProbes()).awaitClusterId()) {
            Bucket<String> single = ordinaryBucket(cluster.client().with("Coterie-N", "1"));
            IntStream.range(0, KEYS).forEach(i -> single.add("k" + i, "v").join());

            cluster.run(0, "export-all", dump).assertSuccess();

            ExportIndex export = Objects.requireNonNull(ExportIndex.load(dump));
            assertThat(Files.readAllLines(export.file(dump, 0))).hasSize(KEYS);
            Files.writeString(dump.resolve("export.json"), "{}");
            assertThat(cluster.run(0, "import-all", dump).err())
                    .contains("export.json is not an index");
        }
    }

    @Test
    void duplicateForeignAndOutdatedBackupsAreRejected() throws Exception {
        try (EmbeddedCluster cluster =
                        new EmbeddedCluster(directory, 3, fastProbes()).awaitClusterId();
                EmbeddedCluster other =
                        new EmbeddedCluster(directory.resolve("other"), 1, fastProbes())
                                .awaitClusterId()) {
            String ownBackup = backUp(cluster, 2).toString();
            String foreign = backUp(other, 0).toString();
            assertThat(restoreWholeCluster("n3", List.of(ownBackup, ownBackup)).err())
                    .contains("of the same node");
            assertThat(restoreWholeCluster("n3", List.of(ownBackup, foreign)).err())
                    .contains("different clusters or rings");
            killN3AndRemoveItsDirectory(cluster);
            String token =
                    cluster.run(0, "token", "create", "root", "--role=admin").assertSuccess();
            String root = "--token-file=" + Files.writeString(directory.resolve("token"), token);

            assertThat(
                            cluster.run(
                                            0,
                                            "restore",
                                            ownBackup,
                                            "--data",
                                            directory.resolve("n3"),
                                            root)
                                    .err())
                    .contains("predates the first access token");
            assertThat(other.run(0, "restore", ownBackup, "--data", directory.resolve("n3")).err())
                    .contains("another cluster");
            assertThat(directory.resolve("n3")).doesNotExist();
        }
    }
}

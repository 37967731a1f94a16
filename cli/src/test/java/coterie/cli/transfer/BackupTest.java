package coterie.cli.transfer;

import static coterie.cli.testkit.PartitionableCluster.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import coterie.cli.testkit.ClusterHere;
import coterie.cli.testkit.Ended;
import coterie.cli.testkit.Load;
import coterie.cli.testkit.TestTables;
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

/** Backups of nodes that serve, and what comes back of them. */
@Tag("ci")
class BackupTest {

    private static final int KEYS = 60;

    @TempDir private Path directory;

    private static Bucket<String> values(Coterie client) {
        return client.with("Coterie-W", "all").bucket("b", Codec.TEXT, String::concat);
    }

    private static void fill(Coterie client) {
        for (int i = 0; i < KEYS; i++) {
            values(client).add("k" + i, "v" + i).join();
            client.strongBucket("b", Codec.TEXT).put("k" + i, "s" + i).join();
        }
        client.send(
                        Request.of("PUT", "/v1/buckets/own")
                                .withBody("application/json", "{\"n\":2}".getBytes(UTF_8)))
                .join()
                .successful();
    }

    private static void assertFilled(ClusterHere cluster) {
        Coterie client = cluster.client();
        for (int i = 0; i < KEYS; i++) {
            assertThat(values(client.with("Coterie-Quorum", "strict")).get("k" + i).join().value())
                    .contains("v" + i);
            assertThat(
                            client.strongBucket("b", Codec.TEXT)
                                    .update("k" + i, was -> was.orElseThrow() + "!")
                                    .join()
                                    .value())
                    .contains("s" + i + "!");
        }
        assertThat(cluster.api(0).properties("own").path("n").asInt()).isEqualTo(2);
    }

    private Path backUp(ClusterHere cluster, int node) {
        Path file = directory.resolve(node + ".zip");
        cluster.run(node, "backup", file).printed();
        return file;
    }

    private void lose(ClusterHere cluster) throws IOException {
        cluster.kill(2);
        Files.move(directory.resolve("n3"), directory.resolve("lost"));
        await(
                "n3 is out of reach",
                () ->
                        !cluster.api(0)
                                .document("/v1/cluster")
                                .at("/members/2/reachable")
                                .asBoolean());
    }

    private static SettingSources quick() {
        return new SettingSources().flag(Setting.PROBE_INTERVAL, "200ms");
    }

    @Test
    void aNodeComesBackFromABackupUnderLoadAndBreaksNoPromise() throws Exception {
        try (ClusterHere cluster = new ClusterHere(directory, 3, quick()).withOwnId()) {
            fill(cluster.client());
            Canary canary = new Canary(cluster.client(), "canary", true);
            try (Load load = new Load(canary)) {
                load.proceed();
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
                load.proceed();
                lose(cluster);
                assertThat(
                                cluster.run(0, "restore", file, "--data", directory.resolve("lost"))
                                        .err())
                        .contains("not empty");
                cluster.run(0, "restore", file, "--data", directory.resolve("n3")).printed();
                cluster.start(2);
                load.proceed();
                load.assertGood();
            }
            await(
                    "n3 has the strong keys",
                    () ->
                            cluster.api(2)
                                            .document("/v1/node")
                                            .at("/strong/learningPartitions")
                                            .asInt(1)
                                    == 0);
            cluster.kill(0);
            assertThat(cluster.client().strongBucket("b", Codec.TEXT).get("k1").join().value())
                    .contains("s1");
        }
    }

    @Test
    void aBackupFromBeforeAForgottenDeletionIsRejected() throws Exception {
        SettingSources forgetful =
                quick().flag(Setting.HINTS_MAX_AGE, "1s")
                        .flag(Setting.TOMBSTONES_MIN_AGE, "1100ms")
                        .flag(Setting.ANTI_ENTROPY_INTERVAL, "1s");
        try (ClusterHere cluster = new ClusterHere(directory, 3, forgetful).withOwnId()) {
            Versioned<String> written = values(cluster.client()).add("k", "v").join();
            Path before = Files.move(backUp(cluster, 2), directory.resolve("before.zip"));
            values(cluster.client()).delete(written).join();
            await(
                    "the deletion is forgotten",
                    () ->
                            IntStream.range(0, 3)
                                    .allMatch(node ->
                                            cluster.api(node)
                                                            .document("/v1/node")
                                                            .at("/storage/keys")
                                                            .asInt()
                                                    == 0));
            Path after = backUp(cluster, 2);
            lose(cluster);
            for (int node : List.of(0, 1)) {
                cluster.kill(node);
                cluster.start(node);
            }

            await(
                    "it is judged",
                    () ->
                            !cluster.run(0, "restore", before, "--data", directory.resolve("n3"))
                                    .err()
                                    .contains("n3 is running"));
            assertThat(cluster.run(0, "restore", before, "--data", directory.resolve("n3")).err())
                    .contains("values would reappear");
            cluster.run(0, "restore", after, "--data", directory.resolve("n3")).printed();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 2})
    void aWholeClusterComesBackElsewhereUnderANewIdFromSoManyBackups(int count) throws Exception {
        List<String> files = new ArrayList<>();
        JsonNode id;
        try (ClusterHere cluster = new ClusterHere(directory, 3, quick()).withOwnId()) {
            fill(cluster.client());
            TestTables.create(cluster.api(0), "orders", 10);
            id = cluster.api(0).document("/v1/cluster").path("cluster");
            for (int node = 0; node < count; node++) {
                files.add(backUp(cluster, node).toString());
            }
        }
        for (String node : List.of("n1", "n2", "n3")) {
            Collections.rotate(files, 1);
            restoreWhole(node, files).printed();
        }
        try (LockedDirectory old = LockedDirectory.claim(directory.resolve("n1"));
                LockedDirectory fromScratch = LockedDirectory.claim(directory.resolve("anew/n1"))) {
            assertThat(fromScratch.cluster())
                    .as("by which no founder of the old list is let in")
                    .isNotEqualTo(old.cluster());
        }

        try (ClusterHere cluster = new ClusterHere(directory.resolve("anew"), 3, quick())) {
            assertFilled(cluster);
            assertThat(TestTables.count(cluster.api(1), "orders")).isEqualTo(10);
            assertThat(cluster.api(0).document("/v1/cluster").path("cluster")).isNotEqualTo(id);
        }
    }

    private Ended restoreWhole(String node, List<String> files) {
        return Ended.of(
                Stream.concat(
                                Stream.of(
                                        "restore",
                                        "--whole-cluster",
                                        "--id=" + node,
                                        "--data=" + directory.resolve("anew").resolve(node)),
                                files.stream())
                        .toArray(String[]::new));
    }

    @Test
    void aDamagedBackupLeavesNoDirectoryAndAFailedOneNoFile() throws Exception {
        try (ClusterHere cluster = new ClusterHere(directory, 1, quick()).withOwnId()) {
            fill(cluster.client());
            Path file = backUp(cluster, 0);
            byte[] whole = Files.readAllBytes(file);
            cluster.kill(0);
            assertThat(cluster.run(0, "backup", file).status()).isEqualTo(1);
            assertThat(file).hasBinaryContent(whole);
            assertThat(directory).isDirectoryNotContaining("glob:**.part");

            byte[] flipped = whole.clone();
            flipped[whole.length - 500] ^= 1;
            for (byte[] damaged : List.of(flipped, Arrays.copyOf(whole, whole.length - 30))) {
                assertThat(restoreWhole("n1", List.of(Files.write(file, damaged).toString())).err())
                        .contains("is not a complete backup");
                assertThat(directory.resolve("anew")).doesNotExist();
            }
        }
    }

    @Test
    void aWholeClusterIsExportedAndImportedThoughBothAreBrokenOff() throws Exception {
        Path dump = directory.resolve("dump");
        try (ClusterHere from = new ClusterHere(directory, 3, quick()).withOwnId();
                ClusterHere to =
                        new ClusterHere(directory.resolve("other"), 1, quick()).withOwnId()) {
            fill(from.client());
            assertThat(from.run(0, "export-all", dump).err()).contains("[2/2] strong b");
            ExportIndex export = Objects.requireNonNull(ExportIndex.in(dump));
            String whole = Files.readString(export.file(dump, 0));
            int firstLine = whole.indexOf('\n') + 1;
            export.save(dump, 0, "k0", firstLine);
            Files.writeString(export.file(dump, 0), whole.substring(0, firstLine + 9));
            assertThat(to.run(0, "import-all", dump).err())
                    .contains("does not contain a finished export");
            assertThat(to.run(0, "export-all", dump).err()).contains("another cluster");
            from.run(1, "export-all", dump).printed();
            assertThat(export.file(dump, 0)).hasContent(whole);

            String strong = Files.readString(export.file(dump, 1));
            Files.writeString(export.file(dump, 1), strong.substring(0, strong.indexOf('\n') + 1));
            assertThat(to.run(0, "import-all", dump).err()).contains("was exported with");
            Files.writeString(export.file(dump, 1), strong);
            assertThat(to.run(0, "import-all", dump).err())
                    .contains("[2/2]", "imported all")
                    .doesNotContain("[1/2]");
            assertFilled(to);
        }
    }

    @Test
    void anExportHasKeysOfASingleCopyAndNamesAnIndexThatIsNotItsOwn() throws Exception {
        Path dump = directory.resolve("dump");
        try (ClusterHere cluster = new ClusterHere(directory, 3, quick()).withOwnId()) {
            Bucket<String> single = values(cluster.client().with("Coterie-N", "1"));
            IntStream.range(0, KEYS).forEach(i -> single.add("k" + i, "v").join());

            cluster.run(0, "export-all", dump).printed();

            ExportIndex export = Objects.requireNonNull(ExportIndex.in(dump));
            assertThat(Files.readAllLines(export.file(dump, 0))).hasSize(KEYS);
            Files.writeString(dump.resolve("export.json"), "{}");
            assertThat(cluster.run(0, "import-all", dump).err())
                    .contains("export.json is not an index");
        }
    }

    @Test
    void backupsThatDoNotBelongThereAreRejected() throws Exception {
        try (ClusterHere cluster = new ClusterHere(directory, 3, quick()).withOwnId();
                ClusterHere other =
                        new ClusterHere(directory.resolve("other"), 1, quick()).withOwnId()) {
            String own = backUp(cluster, 2).toString();
            String foreign = backUp(other, 0).toString();
            assertThat(restoreWhole("n3", List.of(own, own)).err()).contains("of the same node");
            assertThat(restoreWhole("n3", List.of(own, foreign)).err())
                    .contains("different clusters or rings");
            lose(cluster);
            String token = cluster.run(0, "token", "create", "root", "--role=admin").printed();
            String root = "--token-file=" + Files.writeString(directory.resolve("token"), token);

            assertThat(
                            cluster.run(0, "restore", own, "--data", directory.resolve("n3"), root)
                                    .err())
                    .contains("predates the first access token");
            assertThat(other.run(0, "restore", own, "--data", directory.resolve("n3")).err())
                    .contains("another cluster");
            assertThat(directory.resolve("n3")).doesNotExist();
        }
    }
}

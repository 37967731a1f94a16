package coterie.cli.endtoend.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ResponseJson;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.NodeUnderTest;
import coterie.cli.testkit.PartitionableCluster;
import coterie.config.Setting;
import coterie.config.SettingSources;
import coterie.config.Settings;
import coterie.ring.NodeId;
import coterie.ring.await.Await;
import coterie.server.HostContext;
import coterie.server.directory.StartException;
import coterie.server.local.LocalCluster;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/**
 * Tests that this build reads the data directories, backups and exports of every released version.
 */
class ReleasedVersionsTest {

    private static final List<String> BUCKETS = List.of("cities", "notes", "hinted", "lww");

    /** The first port of the recorded regions, which do not reconnect if all six nodes move. */
    private static final int HTTP_PORT_OF_040 = 8731;

    @TempDir private Path dir;

    private final Queue<Throwable> crashes = new ConcurrentLinkedQueue<>();
    private final List<LocalCluster> clusters = new ArrayList<>();
    private List<Path> salvagedByRelease = List.of();

    @AfterEach
    void stopClusters() throws IOException, InterruptedException {
        for (LocalCluster cluster : clusters) {
            cluster.stop();
        }
        assertThat(crashes).isEmpty();
        // A salvage and the repair after it could hide a misread.
        assertThat(salvagedShards()).isEqualTo(salvagedByRelease);
    }

    private List<Path> salvagedShards() throws IOException {
        try (Stream<Path> files = Files.walk(dir, 3)) {
            return files.filter(file -> file.toFile().getName().contains("corrupt"))
                    .sorted()
                    .toList();
        }
    }

    /**
     * Three nodes with imported records, siblings, a large value, a tombstone, bucket properties,
     * and hints for a node that was killed.
     */
    @Test
    @Tag("ci")
    void dataDirectoriesOfVersion010OpenWithAllData() throws Exception {
        unpack("0.1.0");
        SortedMap<String, SortedSet<String>> expected = new TreeMap<>();
        for (String line : Files.readAllLines(dir.resolve("expected.jsonl"))) {
            JsonNode record = ResponseJson.parse(line.getBytes(StandardCharsets.UTF_8));
            SortedSet<String> siblings = new TreeSet<>();
            record.path("siblings").forEach(sibling -> siblings.add(describe(sibling, "value")));
            expected.put(name(record), siblings);
        }
        List<String> urls = start("data");
        for (String url : List.of(urls.getFirst(), urls.getLast())) {
            PartitionableCluster.await(
                    url + " returns all values", () -> exportedContents(url).equals(expected));
        }
        JsonNode bucket = new ApiClient(urls.get(1)).getJson("/v1/buckets/lww");
        assertThat(bucket.path("n").asInt()).isEqualTo(2);
        assertThat(bucket.path("conflict").asString()).isEqualTo("last-write-wins");
        ApiClient first = new ApiClient(urls.getFirst());
        PartitionableCluster.await(
                "strong keys are available",
                () ->
                        first.request("PUT", "/v1/strong/b/k", Map.of(), new byte[1]).status()
                                == 204);
    }

    /**
     * The directories were captured after {@code kill -9}. They also have strong keys, a
     * transaction, a lock and tokens.
     */
    @Test
    @Tag("ci")
    void dataDirectoriesOfVersion020OpenWithAllData() throws Exception {
        unpack("0.2.0");

        ExpectedContents expected = new ExpectedContents(dir, start("data"));

        expected.assertAllValues();
        expected.assertVersionsTokensAndLocks();
    }

    @Test
    @Tag("ci")
    void backupsOfVersion020AreRestoredCompletely() throws Exception {
        unpack("0.2.0");
        restore();

        ExpectedContents expected = new ExpectedContents(dir, start("restored"));

        expected.assertValuesAtBackup();
        expected.assertVersionsTokensAndLocks();
    }

    @Test
    @Tag("ci")
    void exportOfVersion020IsImportedCompletely() throws Exception {
        unpack("0.2.0");
        List<String> urls = start("imported");

        CliResult.run("import-all", dir + "/dump", "--url", urls.getFirst()).assertSuccess();

        new ExpectedContents(dir, urls).assertValuesAtBackup();
    }

    /**
     * The directories were captured after {@code kill -9}. They have maps, expiry, collections, a
     * feed and an indexed table.
     */
    @Test
    @Tag("ci")
    void dataDirectoriesOfVersion030OpenWithAllData() throws Exception {
        unpack("0.3.0");

        RecordedResponses responses = new RecordedResponses(dir, start("data"));

        responses.assertSectionsMatch("always", "after the backups");
        responses.assertMapUpdateAndChangeFeedWork();
    }

    @Test
    @Tag("ci")
    void backupsOfVersion030AreRestoredCompletely() throws Exception {
        unpack("0.3.0");
        restore();

        RecordedResponses responses = new RecordedResponses(dir, start("restored"));

        responses.assertSectionsMatch("always");
        responses.assertMapUpdateAndChangeFeedWork();
    }

    @Test
    @Tag("ci")
    void exportOfVersion030IsImportedCompletely() throws Exception {
        unpack("0.3.0");
        List<String> urls = start("imported");

        CliResult.run("import-all", dir + "/dump", "--url", urls.getFirst()).assertSuccess();

        RecordedResponses responses = new RecordedResponses(dir, urls);
        responses.assertSameAfterImport("always");
        responses.assertMapUpdateAndChangeFeedWork();
    }

    /**
     * The directories were captured after {@code kill -9}. They have compressed values, logged
     * patches of maps, a tombstone that n3 missed, and an index with multi-attribute keys.
     */
    @Test
    @Tag("ci")
    void dataDirectoriesOfVersion040OpenWithAllData() throws Exception {
        unpack("0.4.0");

        RecordedResponses responses = new RecordedResponses(dir, start("data"));

        responses.assertSectionsMatch("always", "after the backups");
        responses.assertLargeMapUpdatesAndChangeFeedWork();
        responses.assertFencingTokenIncreases();
    }

    /** The nodes were killed during a network partition, after writes in both regions. */
    @Test
    @Tag("ci")
    void twoRegionsOfVersion040OpenAndConverge() throws Exception {
        unpack("0.4.0");

        migrateRegions(HTTP_PORT_OF_040).awaitSectionMatches("regions");
    }

    /** Strict quorums would span the regions, so only the operator begins this migration. */
    private RecordedResponses migrateRegions(int recordedPort) throws Exception {
        List<String> urls = start("regions", 3, 2, recordedPort);
        RecordedResponses responses = new RecordedResponses(dir, urls);
        PartitionableCluster.await(
                "the nodes have a leader",
                () -> new ApiClient(urls.getFirst()).status().leader() != null);
        responses.awaitRejection("several regions, then run 'coterie upgrade --finalize'");
        PartitionableCluster.await(
                "the upgrade is final",
                () ->
                        CliResult.run("upgrade", "--finalize", "--url", urls.getFirst()).status()
                                == 0);
        responses.awaitFinalUpgrade();
        return responses;
    }

    @Test
    @Tag("ci")
    void backupsOfVersion040AreRestoredCompletely() throws Exception {
        unpack("0.4.0");
        restore();

        RecordedResponses responses = new RecordedResponses(dir, start("restored"));

        responses.assertSectionsMatch("always", "in the backups");
        responses.assertLargeMapUpdatesAndChangeFeedWork();
        responses.assertFencingTokenIncreases();
    }

    /** A cluster backup contains neither versions nor locks. */
    @Test
    @Tag("ci")
    void clusterBackupOfVersion040IsRestoredCompletely() throws Exception {
        unpack("0.4.0");
        String backup = dir + "/backup";
        CliResult.run("restore-all", backup, "--check").assertSuccess();
        List<String> urls = start("restored");

        CliResult.run("restore-all", backup, "--work", dir + "/progress", "--url", urls.getFirst())
                .assertSuccess();

        RecordedResponses responses = new RecordedResponses(dir, urls);
        responses.assertSectionsMatchExceptVersions("always", "in the backups");
        responses.assertLargeMapUpdatesAndChangeFeedWork();
    }

    @Test
    @Tag("ci")
    void exportOfVersion040IsImportedCompletely() throws Exception {
        unpack("0.4.0");
        List<String> urls = start("imported");

        CliResult.run("import-all", dir + "/dump", "--url", urls.getFirst()).assertSuccess();

        RecordedResponses responses = new RecordedResponses(dir, urls);
        responses.assertSameAfterImport("always");
        responses.assertSameAfterImport("in the backups");
        responses.assertLargeMapUpdatesAndChangeFeedWork();
    }

    /**
     * The directories were captured after {@code kill -9}. They have row checksums, data that is
     * only in the commit logs, expiring maps, touched values, a fencing floor and access tokens.
     */
    @Test
    @Tag("ci")
    void dataDirectoriesOfVersion050OpenWithAllData() throws Exception {
        unpack("0.5.0");

        assertAllData(startAsAdmin("data"), "after the backups");
    }

    /**
     * In addition, a shard of n2 was salvaged and votes in a new epoch, and n3 still lacks the keys
     * of a bucket whose {@code n} was raised.
     */
    @Test
    @Tag("ci")
    void dataDirectoriesOfVersion060OpenWithAllData() throws Exception {
        unpack("0.6.0");

        RecordedResponses responses = startAsAdmin("data");

        // This comes first, because read repair would also copy the keys.
        responses.awaitSafe();
        responses.assertSectionsMatch("copied");
        assertAllData(responses, "after the backups");
    }

    /**
     * The directory of n2 has taken another's place, values carry the tags of attempts, and changes
     * of {@code n} and {@code w} are unfinished.
     */
    @Test
    @Tag("ci")
    void dataDirectoriesOfVersion070OpenWithAllData() throws Exception {
        unpack("0.7.0");

        assertChangesFinishWithAllData(startAsAdmin("data"));
    }

    /** In addition, the directories record when they were last current, and what was purged. */
    @Test
    @Tag("ci")
    void dataDirectoriesOfVersion080OpenWithAllData() throws Exception {
        unpack("0.8.0");

        assertChangesFinishWithAllData(startAsAdmin("data"));
    }

    /**
     * Five nodes were killed, n4 and n5 first. Some acknowledged writes are therefore on one
     * primary, and otherwise in hints.
     */
    @Test
    @Tag("ci")
    void dataDirectoriesOfVersion090OpenWithAllData() throws Exception {
        unpack("0.9.0");
        RecordedResponses responses =
                new RecordedResponses(
                        dir, start("data", 5, 1, NodeUnderTest.freePorts(5).getFirst()));

        responses.assertHintedWritesAreKept("hinted");
        responses.awaitFinalUpgrade();
        responses.awaitSafe();
        responses.assertReadsMatch();
        responses.assertBucketPropertiesAreKept();
        responses.assertContextWorks();
        responses.assertCursorWorks();
    }

    @ParameterizedTest
    @Tag("ci")
    @CsvSource({"restore-all, backup", "import-all, dump"})
    void backupAndExportOfVersion090AreLoadedCompletely(String command, String source)
            throws Exception {
        RecordedResponses responses = load("0.9.0", command, source);

        responses.assertBucketPropertiesAreKept();
    }

    /**
     * Four nodes were killed, n4 first, so hints wait for it. The commit logs hold unflushed
     * writes.
     */
    @Test
    void dataDirectoriesOfVersion0100OpenWithAllData() throws Exception {
        unpack("0.10.0");
        RecordedResponses responses =
                new RecordedResponses(
                        dir, start("data", 4, 1, NodeUnderTest.freePorts(4).getFirst()));

        responses.awaitFinalUpgrade();
        responses.awaitSafe();
        responses.assertHintedWritesAreKept("hinted");
        responses.assertReadsMatch();
        responses.assertTablesCountersAndSloppyBucketAreKept();
        responses.assertContextWorks();
    }

    /**
     * Release 0.10.0 ran the directories of 0.9.0, and took sloppy writes while n4 and n5 were
     * down. It then raised the cluster's version, and was killed before it could deliver the hints.
     */
    @Test
    @Tag("ci")
    void upgradeThatVersion0100HasBegunIsCompleted() throws Exception {
        ReleasedArchive.unpack("0.10.0-draining", dir);
        RecordedResponses responses =
                new RecordedResponses(
                        dir, start("data", 5, 1, NodeUnderTest.freePorts(5).getFirst()));

        responses.assertHintedWritesAreKept("hinted");
        responses.awaitFinalUpgrade();
        responses.awaitSafe();
        responses.assertReadsMatch();
        responses.assertBucketPropertiesAreKept();
    }

    @ParameterizedTest
    @Tag("ci")
    @CsvSource({"restore-all, backup", "import-all, dump"})
    void backupAndExportOfVersion0100AreLoadedCompletely(String command, String source)
            throws Exception {
        RecordedResponses responses = load("0.10.0", command, source);

        responses.assertTablesCountersAndSloppyBucketAreKept();
    }

    /** Loads a backup or an export into a new cluster, and repeats the recorded reads. */
    private RecordedResponses load(String version, String command, String source) throws Exception {
        unpack(version);
        List<String> urls = start("loaded");
        List<String> arguments =
                new ArrayList<>(List.of(command, dir + "/" + source, "--url", urls.getFirst()));
        if (command.equals("restore-all")) {
            arguments.add("--work=" + dir.resolve("progress"));
        }

        CliResult.run(arguments.toArray(String[]::new)).assertSuccess();

        RecordedResponses responses = new RecordedResponses(dir, urls);
        responses.awaitSafe();
        responses.assertReadsMatchExceptVersions();
        return responses;
    }

    private static void assertChangesFinishWithAllData(RecordedResponses responses) {
        responses.awaitSafe();
        responses.assertSectionsMatch("copied");
        responses.assertTakeoversMatch();
        assertAllData(responses, "after the backups");
    }

    /** No strong key is read, so only the saved digests can reveal what n3 has missed. */
    @Test
    @Tag("ci")
    void strongKeysThatANodeOfVersion080HasMissedAreRepaired() throws Exception {
        unpack("0.8.0");
        RecordedResponses responses = startAsAdmin("data");

        responses.awaitSafe();
        clusters.getFirst().stopNode(new NodeId("n3"));
        CliResult.run("export-all", dir + "/n3", "--from-data", dir + "/data/n3");

        Map<String, JsonNode> stored = new TreeMap<>();
        for (JsonNode document : exportedDocuments("n3")) {
            if (name(document).startsWith("seats/")) {
                stored.put(document.required("key").asString(), document.at("/siblings/0/json"));
            }
        }
        assertThat(stored).isEqualTo(responses.strongKeys());
    }

    /** The snapshot of n1 was current after the last purge. */
    @Test
    @Tag("ci")
    void recentSnapshotOfVersion080Serves() throws Exception {
        unpack("0.8.0");
        Files.move(dir.resolve("data/n1"), dir.resolve("newer"));
        Files.move(dir.resolve("recent"), dir.resolve("data/n1"));

        assertChangesFinishWithAllData(startAsAdmin("data"));
    }

    /** The snapshot of n1 was last current before a purge. */
    @Test
    @Tag("ci")
    void outdatedSnapshotOfVersion080IsRejectedByItsCluster() throws Exception {
        unpack("0.8.0");
        String addressOfN3 = awaitPeerAddress(start("data"), 2);
        clusters.getFirst().kill(new NodeId("n1"));

        assertDoesNotServe("outdated", "n1", "n3=" + addressOfN3);
    }

    @Test
    @Tag("ci")
    void refusalByVersion080IsCheckedAgain() throws Exception {
        unpack("0.8.0");
        Files.move(dir.resolve("data/n1"), dir.resolve("newer"));
        Files.move(dir.resolve("recent"), dir.resolve("data/n1"));
        Files.copy(dir.resolve("outdated.marker"), dir.resolve("data/n1/coterie.removed"));

        assertDoesNotServe(
                "data/n1", "n1", "n3=127.0.0.1:" + NodeUnderTest.freePorts(1).getFirst());
        awaitPeerAddress(start("data"), 0);
    }

    @ParameterizedTest
    @Tag("ci")
    @ValueSource(strings = {"0.7.0", "0.8.0"})
    void replacedDirectoryIsRejectedByItsCluster(String version) throws Exception {
        unpack(version);

        assertDoesNotServe("replaced", "n2", "n1=" + awaitPeerAddress(start("data"), 0));
    }

    private String awaitPeerAddress(List<String> urls, int node) throws IOException {
        String url = urls.get(node);
        String token = "Bearer " + new RecordedResponses(dir, List.of()).adminToken();
        ApiClient api = new ApiClient(url).withHeader("Authorization", token);
        Supplier<JsonNode> member = () -> api.getJson("/v1/cluster").requiredAt("/members/" + node);
        // Until then, the metadata has the addresses at which the directories were recorded.
        Await.until(
                url + " has registered its new addresses",
                () -> url.endsWith("//" + member.get().required("http").asString()));
        return member.get().required("peer").asString();
    }

    /**
     * No cluster runs, so only the marker can stop the node. The directory of 0.7.0 has strong
     * keys, which one replica cannot confirm.
     */
    @ParameterizedTest
    @Tag("ci")
    @CsvSource({"0.7.0, 1", "0.8.0, 0"})
    void replacedDirectoryIsExportedAndItsMarkerStopsIt(String version, int status)
            throws Exception {
        unpack(version);

        CliResult export =
                CliResult.run("export-all", dir + "/salvaged", "--from-data", dir + "/replaced");
        Files.copy(dir.resolve("replaced.marker"), dir.resolve("replaced/coterie.removed"));

        assertThat(export.status()).as(export.err()).isEqualTo(status);
        assertThat(exportedKeys("salvaged"))
                .filteredOn(key -> key.startsWith("cache/"))
                .containsExactlyInAnyOrderElementsOf(
                        new RecordedResponses(dir, List.of()).keysOnlyInReplacedDirectory());
        assertDoesNotServe(
                "replaced", "n2", "n1=127.0.0.1:" + NodeUnderTest.freePorts(1).getFirst());
    }

    private void assertDoesNotServe(String directory, String id, String otherMember) {
        List<Integer> ports = NodeUnderTest.freePorts(2);
        try (NodeUnderTest node =
                NodeUnderTest.start(
                        dir,
                        "serve",
                        "--id=" + id,
                        "--data=" + dir.resolve(directory),
                        "--storage.reserve=0",
                        "--http=127.0.0.1:" + ports.getFirst(),
                        "--cluster=%s,%s=127.0.0.1:%s"
                                .formatted(otherMember, id, ports.getLast()))) {
            assertThat(node.exitStatus()).as(node.stderr()).isEqualTo(3);
        }
    }

    /**
     * The nodes have lost a key and ranges. In 0.6.0, they have also lost votes, and n2 was killed
     * just after two salvages. From 0.7.0 on, a bucket with losses was dropped. In 0.8.0, the
     * losses are records and entries of the metadata log, and one was accepted.
     */
    @ParameterizedTest
    @Tag("ci")
    @ValueSource(strings = {"0.6.0", "0.7.0", "0.8.0"})
    void lossesFailUntilTheyAreAccepted(String version) throws Exception {
        unpack(version);

        RecordedResponses responses = new RecordedResponses(dir, start("losses"));

        responses.awaitSectionMatches("losses/on n2");
        responses.assertSectionsMatch("losses/on n2");
        assertLossesFailUntilTheyAreAccepted(responses, "losses");
    }

    @Test
    @Tag("ci")
    void lossesInBackupsOfVersion080FailUntilTheyAreAccepted() throws Exception {
        unpack("0.8.0");
        restore("lost-");

        assertLossesFailUntilTheyAreAccepted(
                new RecordedResponses(dir, start("restored")), "restore-losses");
    }

    private static void assertLossesFailUntilTheyAreAccepted(
            RecordedResponses responses, String section) {
        responses.assertSectionsMatch(section + "/kept");
        responses.assertLossesAreReportedAndFail(section);
        responses.acceptLosses();
        responses.awaitSafe();
        responses.assertSectionsMatchExceptVersions(section + "/kept");
        responses.assertLostKeysAreAbsent(section);
    }

    @ParameterizedTest
    @Tag("ci")
    @ValueSource(strings = {"0.5.0", "0.6.0", "0.7.0", "0.8.0"})
    void backupsAreRestoredCompletely(String version) throws Exception {
        unpack(version);
        restore();

        assertAllData(startAsAdmin("restored"), "in the backups");
    }

    private RecordedResponses startAsAdmin(String directory) throws Exception {
        RecordedResponses responses = new RecordedResponses(dir, start(directory));
        responses.useAdminToken();
        return responses;
    }

    private static void assertAllData(RecordedResponses responses, String section) {
        responses.assertSectionsMatch("always", section, "tokens");
        responses.assertSectionMatchesIfRecorded("same members");
        responses.assertStoredAttemptsAreCancelled();
        responses.assertOverwritesExpiringMapsAndChangeFeedWork();
        responses.assertFencingTokenIncreases();
        responses.assertNoCorruption();
    }

    /** The nodes were killed during a network partition, after writes and touches on both sides. */
    @ParameterizedTest
    @Tag("ci")
    @CsvSource({"0.5.0, 8741", "0.6.0, 8751"})
    void twoRegionsOpenAndConverge(String version, int recordedPort) throws Exception {
        unpack(version);

        RecordedResponses responses = migrateRegions(recordedPort);

        responses.assertSectionsMatch("regions");
        responses.assertNoCorruption();
    }

    /** The node was killed when only some rows of 0.4.0 had their checksums. */
    @Test
    @Tag("ci")
    void checksumBackfillOfVersion050IsCompleted() throws Exception {
        unpack("0.5.0");

        RecordedResponses responses = new RecordedResponses(dir, startOneNode("backfill"));

        responses.assertDigestsMatch("backfill");
        responses.assertNoCorruption();
    }

    /** The incomplete backup is of an isolated region (0.5.0), or has lost keys (later). */
    @ParameterizedTest
    @Tag("ci")
    @CsvSource({"0.5.0, notes", "0.6.0, single", "0.7.0, single", "0.8.0, single"})
    void completeAndIncompleteClusterBackupsAreRestored(String version, String bucket)
            throws Exception {
        unpack(version);
        List<String> urls = startOneNode("restored");
        RecordedResponses responses = new RecordedResponses(dir, urls);
        responses.useAdminToken();
        String url = "--url=" + urls.getFirst();
        String work = "--work=" + dir.resolve("progress");
        String token =
                "--token-file=" + Files.writeString(dir.resolve("token"), responses.adminToken());

        CliResult.run("restore-all", dir + "/backup", "--tokens", work, url, token).assertSuccess();
        CliResult incomplete =
                CliResult.run(
                        "restore-all", dir + "/incomplete", "--bucket=" + bucket, work, url, token);

        assertThat(incomplete.status()).as(incomplete.err()).isEqualTo(1);
        responses.assertSectionsMatchExceptVersions(
                "incomplete", "always", "in the backups", "tokens");
        responses.assertOverwritesExpiringMapsAndChangeFeedWork();
        responses.assertFencingTokenIncreases();
        responses.assertNoCorruption();
    }

    @ParameterizedTest
    @Tag("ci")
    @ValueSource(strings = {"0.5.0", "0.6.0", "0.7.0", "0.8.0"})
    void exportIsImportedCompletely(String version) throws Exception {
        unpack(version);
        List<String> urls = startOneNode("imported");

        CliResult.run("import-all", dir + "/dump", "--url", urls.getFirst()).assertSuccess();

        RecordedResponses responses = new RecordedResponses(dir, urls);
        responses.assertSectionsMatchExceptVersions("always", "in the backups");
        responses.assertOverwritesExpiringMapsAndChangeFeedWork();
        responses.assertNoCorruption();
    }

    @ParameterizedTest
    @Tag("ci")
    @ValueSource(strings = {"0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0", "0.8.0"})
    void anExportFromReleasedBackupsHasTheKeysOfTheReleasedExport(String version)
            throws IOException {
        unpack(version);
        List<String> command =
                new ArrayList<>(List.of("export-all", dir + "/merged", "--from-backups"));
        List.of("n1", "n2", "n3").forEach(node -> command.add(dir + "/" + node + ".zip"));

        CliResult.run(command.toArray(String[]::new)).assertSuccess();

        assertThat(exportedKeys("merged")).containsAll(exportedKeys("dump"));
    }

    private List<String> exportedKeys(String export) throws IOException {
        return exportedDocuments(export).stream()
                .map(document -> name(document) + (document.has("version") ? " (strong)" : ""))
                .toList();
    }

    private List<JsonNode> exportedDocuments(String export) throws IOException {
        List<JsonNode> documents = new ArrayList<>();
        try (DirectoryStream<Path> files =
                Files.newDirectoryStream(dir.resolve(export), "*.jsonl")) {
            for (Path file : files) {
                for (String line : Files.readAllLines(file)) {
                    documents.add(ResponseJson.parse(line.getBytes(StandardCharsets.UTF_8)));
                }
            }
        }
        return documents;
    }

    private void restore() {
        restore("");
    }

    private void restore(String backupPrefix) {
        List<String> nodes = List.of("n1", "n2", "n3");
        for (String node : nodes) {
            List<String> command = new ArrayList<>(List.of("restore", "--whole-cluster"));
            command.addAll(List.of("--id", node, "--data", dir + "/restored/" + node));
            nodes.forEach(backup -> command.add(dir + "/" + backupPrefix + backup + ".zip"));
            CliResult.run(command.toArray(String[]::new)).assertSuccess();
        }
    }

    /** Starts three nodes on the directory, and returns their URLs. */
    private List<String> start(String directory) throws StartException, InterruptedException {
        return start(directory, 3, 1, NodeUnderTest.freePorts(3).getFirst());
    }

    private List<String> startOneNode(String directory)
            throws StartException, InterruptedException {
        return start(directory, 1, 1, NodeUnderTest.freePorts(1).getFirst());
    }

    private List<String> start(String directory, int nodesPerRegion, int regions, int firstPort)
            throws StartException, InterruptedException {
        LocalCluster cluster =
                new LocalCluster(
                        nodesPerRegion,
                        regions,
                        firstPort,
                        dir.resolve(directory),
                        Settings.from(new SettingSources().flag(Setting.STORAGE_RESERVE, "0")),
                        new HostContext(1, "test", crashes::add));
        clusters.add(cluster);
        cluster.start();
        return cluster.urls();
    }

    private void unpack(String version) throws IOException {
        ReleasedArchive.unpack(version, dir);
        salvagedByRelease = salvagedShards();
    }

    private static SortedMap<String, SortedSet<String>> exportedContents(String url) {
        SortedMap<String, SortedSet<String>> contents = new TreeMap<>();
        for (String bucket : BUCKETS) {
            CliResult exported = CliResult.run("export", bucket, "--url", url);
            for (String line : exported.out().lines().toList()) {
                JsonNode document = ResponseJson.parse(line.getBytes(StandardCharsets.UTF_8));
                SortedSet<String> siblings = new TreeSet<>();
                for (JsonNode sibling : document.path("siblings")) {
                    siblings.add(describe(sibling, "json", "text", "base64", "deleted"));
                }
                contents.put(name(document), siblings);
            }
        }
        return contents;
    }

    private static String name(JsonNode record) {
        return record.path("bucket").asString() + "/" + record.path("key").asString();
    }

    /** Formats a sibling's type and value, with JSON fields sorted by name. */
    private static String describe(JsonNode sibling, String... fields) {
        for (String field : fields) {
            if (sibling.has(field)) {
                return sibling.path("contentType").asString() + " " + sorted(sibling.get(field));
            }
        }
        return "nothing";
    }

    private static String sorted(JsonNode value) {
        if (!value.isObject()) {
            return value.toString();
        }
        SortedMap<String, String> fields = new TreeMap<>();
        value.properties().forEach(field -> fields.put(field.getKey(), sorted(field.getValue())));
        return fields.toString();
    }
}

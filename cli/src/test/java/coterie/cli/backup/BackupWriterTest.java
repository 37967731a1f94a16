package coterie.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cli.api.DynamoClient;
import coterie.cli.api.ProblemException;
import coterie.cli.backup.store.BackupManifest;
import coterie.cli.backup.store.BackupManifest.Kind;
import coterie.cli.backup.store.BackupManifest.StoredFile;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.cli.testkit.TestTables;
import coterie.config.SettingSources;
import coterie.server.backup.BackupDefect;
import coterie.server.backup.BackupFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Merges the backups of a real cluster of three nodes. */
@Tag("ci")
class BackupWriterTest {

    private static final List<BackupFile> NODES = new ArrayList<>();

    @TempDir private static Path data;
    private static String clusterId;
    private static List<String> ordinaryLines;
    private static List<String> strongLines;

    @TempDir private Path directory;
    @TempDir private Path work;

    @BeforeAll
    static void backUpCluster() throws Exception {
        try (EmbeddedCluster cluster =
                new EmbeddedCluster(data, 3, new SettingSources()).awaitClusterId()) {
            clusterId = cluster.api(0).clusterId();
            send(cluster, "PUT", "/v1/buckets/b", "{\"r\":1}");
            send(cluster, "POST", "/v1/kv/b/map", "{\"increment\":{\"visits\":3}}");
            for (String value : List.of("one", "two\nlines")) {
                cluster.run(0, "put", "b", "siblings", value, "--w", "all").assertSuccess();
            }
            cluster.run(0, "put", "b", "expiring", "v".repeat(9_000), "--ttl", "1h")
                    .assertSuccess();
            cluster.run(0, "put", "--strong", "b", "k", "v", "--ttl", "1h").assertSuccess();
            TestTables.create(cluster.api(0), "Orders", 5);
            TestTables.create(cluster.api(0), "empty", 0);
            new DynamoClient(cluster.api(0))
                    .call(
                            "UpdateTimeToLive",
                            """
                            {"TableName":"empty",
                             "TimeToLiveSpecification":{"Enabled":true,"AttributeName":"until"}}
                            """);
            ordinaryLines = cluster.run(0, "export", "b").assertSuccess().lines().toList();
            strongLines =
                    cluster.run(0, "export", "b", "--strong").assertSuccess().lines().toList();
            for (int node = 0; node < 3; node++) {
                Path file = data.resolve("n" + (node + 1) + ".zip");
                cluster.run(node, "backup", file).assertSuccess();
                NODES.add(BackupFile.open(file));
            }
        }
    }

    private static void send(EmbeddedCluster cluster, String method, String path, String json) {
        cluster.api(0).request(method, path, Map.of(), json.getBytes(UTF_8)).requireSuccess();
    }

    /** Drops the contexts, which say which replicas responded. */
    private static List<String> withoutContexts(List<String> lines) {
        return lines.stream().map(line -> line.replaceFirst("\"context\":\"[^\"]*\"", "")).toList();
    }

    @Test
    void theCopyHasTheLinesOfAnExportAndTheItemsOfTables() throws IOException {
        RecordingStore store = new RecordingStore(directory);

        BackupManifest manifest = BackupWriter.write("id", NODES, store, work);

        assertThat(BackupManifest.read(store).files()).isEqualTo(manifest.files());
        assertThat(manifest.cluster()).isEqualTo(clusterId);
        assertThat(manifest.missingMembers()).isEmpty();
        assertThat(manifest.buckets()).containsOnlyKeys("b");
        assertThat(manifest.tables()).containsOnlyKeys("Orders", "empty");
        assertThat(manifest.tables().get("empty").timeToLiveAttribute()).isEqualTo("until");
        List<StoredFile> files = manifest.files();
        assertThat(files).extracting(StoredFile::kind).containsExactly(Kind.values());
        assertThat(files).extracting(StoredFile::source).containsExactly("b", "b", "Orders");
        assertThat(withoutContexts(store.lines(files.get(0))))
                .hasSize(3)
                .containsExactlyInAnyOrderElementsOf(
                        withoutContexts(
                                ordinaryLines.stream()
                                        .filter(line -> !strongLines.contains(line))
                                        .toList()));
        assertThat(store.lines(files.get(1))).isEqualTo(strongLines);
        assertThat(store.lines(files.get(2)))
                .containsExactlyInAnyOrderElementsOf(
                        IntStream.range(0, 5)
                                .mapToObj(
                                        "{\"Item\":{\"g\":{\"S\":\"café\"},\"p\":{\"N\":\"%s\"}}}"
                                                ::formatted)
                                .toList());
        assertThat(work).isEmptyDirectory();
    }

    @Test
    void theManifestIsStoredLast() throws IOException {
        RecordingStore store = new RecordingStore(directory);

        BackupManifest manifest = BackupWriter.write("id", NODES.subList(0, 2), store, work);

        assertThat(store.names()).hasSize(4).endsWith(BackupManifest.NAME);
        assertThat(manifest.missingMembers()).containsExactly("n3");
    }

    @Test
    void aFailureLeavesNoManifestAndNoFiles() {
        RecordingStore store =
                new RecordingStore(directory) {
                    @Override
                    public void put(String name, Path file) throws IOException {
                        if (names().size() == 2) {
                            throw new IOException("the disk is full");
                        }
                        super.put(name, file);
                    }
                };

        assertThatThrownBy(() -> BackupWriter.write("id", NODES, store, work))
                .hasMessage("the disk is full");

        assertThat(store.names())
                .doesNotContain(BackupManifest.NAME)
                .allSatisfy(name -> assertThat(directory.resolve(name)).doesNotExist());
        assertThat(work).isEmptyDirectory();
    }

    @Test
    void aBackupThatDoesNotReadBackGetsNoManifest() {
        RecordingStore store =
                new RecordingStore(directory) {
                    @Override
                    public void put(String name, Path file) throws IOException {
                        super.put(name, Files.writeString(file, "short"));
                    }
                };

        assertThatThrownBy(() ->
                        BackupWriter.write("id", NODES, store, work, BackupWriter.Mode.VERIFY))
                .hasMessageContaining("truncated");

        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void anInterruptRemovesTheStoredFiles() {
        RecordingStore store =
                new RecordingStore(directory) {
                    @Override
                    public void put(String name, Path file) throws IOException {
                        super.put(name, file);
                        Thread.currentThread().interrupt();
                    }
                };

        assertThatThrownBy(() -> BackupWriter.write("id", NODES, store, work));

        assertThat(Thread.interrupted()).isFalse();
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void gapsBeyondTheLimitAreOnlyCounted() {
        BackupGaps gaps = new BackupGaps(true);
        IntStream.rangeClosed(0, BackupGaps.MAX_NAMES).forEach(i -> gaps.addKey("lost", "k" + i));

        assertThat(gaps.describe()).singleElement().asString().endsWith("k19; and 1 more)");
    }

    @Test
    void oneReplicaIsNotEnoughForABackup() throws IOException {
        RecordingStore store = new RecordingStore(directory);

        assertThatThrownBy(() -> BackupWriter.write("id", NODES.subList(0, 1), store, work))
                .isInstanceOf(ProblemException.class)
                .hasMessageContainingAll("incomplete: ", "[n2, n3]", "b: 8 partitions");
        assertThat(store.names()).isEmpty();

        BackupManifest rest =
                BackupWriter.write(
                        "id", NODES.subList(0, 1), store, work, BackupWriter.Mode.ALLOW_GAPS);
        assertThat(String.join("\n", rest.gaps()))
                .contains("b: 8 partitions", "partition 0", "n2 has no backup", "5 more");
    }

    @Test
    void anExportFromOneReplicaListsItsStrongKeysAndFails() throws IOException {
        CliResult export =
                CliResult.run(
                        "export-all",
                        directory.toString(),
                        "--allow-missing",
                        "--from-backups",
                        NODES.getFirst().path().toString());

        assertThat(export.status()).isEqualTo(1);
        assertThat(export.err()).contains("too few replicas are usable: 8");
        assertThat(Files.readAllLines(directory.resolve("omitted.txt")))
                .contains("unconfirmed-key b/k")
                .anyMatch(line -> line.contains("an item of"));
    }

    @Test
    void onlyACorruptCopyBesideEnoughIntactOnesIsTolerated() throws IOException {
        try (BackupUpload upload = new BackupUpload("id", new RecordingStore(directory), work, 1)) {
            BackupWriter writer = new BackupWriter(upload, new BackupGaps(false));
            writer.onDefect("b/k", BackupDefect.CORRUPT_COPY);

            for (BackupDefect defect :
                    List.of(BackupDefect.NO_INTACT_COPY, BackupDefect.TOO_FEW_REPLICAS)) {
                assertThatThrownBy(() -> writer.onDefect("b/k", defect))
                        .isInstanceOf(ProblemException.class)
                        .hasMessageContainingAll("incomplete: ", "b/k");
            }
        }
    }
}

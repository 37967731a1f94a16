package coterie.cli.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.command.StandardStream;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.config.SettingSources;
import coterie.storage.lmdb.SyncTrace;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that commands sync their files before they record progress or report success. */
class TransferSyncOrderTest {

    @TempDir private static Path data;
    private static EmbeddedCluster cluster;

    @TempDir private Path root;

    @BeforeAll
    static void startNode() throws Exception {
        cluster = new EmbeddedCluster(data, 1, new SettingSources()).awaitClusterId();
        cluster.run(0, "put", "b", "k", "v").assertSuccess();
    }

    @AfterAll
    static void stopNode() {
        cluster.close();
    }

    private List<String> stepsOf(Object... command) throws IOException {
        return SyncTrace.of(root, () -> cluster.run(0, command).assertSuccess());
    }

    private static void assertExportIsSynced(List<String> steps) {
        assertThat(steps)
                .startsWith("sync .")
                .containsSequence(
                        "write dump/1-b.jsonl",
                        "sync dump/1-b.jsonl",
                        "sync dump",
                        "write dump/export.json.tmp")
                .endsWith("sync dump/export.json.tmp", "move", "sync dump");
    }

    @Test
    void aNodeWithDefaultSettingsSyncsItsLogBeforeItResponds() throws IOException {
        assertThat(SyncTrace.of(data, () -> cluster.run(0, "put", "b", "k", "v").assertSuccess()))
                .anyMatch(step -> step.matches("sync .*/log-0"));
    }

    @Test
    void aBackupAndItsExportAreSynced() throws IOException {
        Path backup = root.resolve("n1.zip");

        assertThat(stepsOf("backup", backup))
                .containsExactly("write n1.zip.*.part", "sync n1.zip.*.part", "move", "sync .");
        assertExportIsSynced(stepsOf("export-all", root.resolve("dump"), "--from-backups", backup));
    }

    @Test
    void anExportAndTheProgressOfItsImportAreSynced() throws IOException {
        assertExportIsSynced(stepsOf("export-all", root.resolve("dump")));
        assertThat(stepsOf("import-all", root.resolve("dump")))
                .as("the progress is saved, and then deleted")
                .endsWith("move", "sync dump", "sync dump");
    }

    @Test
    void theDirectoryOfTablesIsSyncedBeforeTheIndex() throws IOException {
        Files.createDirectory(root.resolve(ExportIndex.TABLES));
        ExportIndex index = ExportIndex.begin("c", Map.of(), List.of());

        assertThat(SyncTrace.of(root, () -> index.save(root, 0, null, 0)))
                .containsSubsequence("sync tables", "move");
    }

    @Test
    void omissionsAreSynced() throws IOException {
        Omissions omissions = new Omissions(root);
        omissions.add(Omissions.Kind.CORRUPT_KEY, "k");

        assertThat(SyncTrace.of(root, omissions::save))
                .containsExactly("write omitted.txt", "sync omitted.txt");
        assertThat(SyncTrace.of(root, () -> omissions.remove(Omissions.Kind.TABLE)))
                .containsExactly("write omitted.txt.tmp", "sync omitted.txt.tmp", "move");
    }

    /** A restore from standard input creates its data directory in this way. */
    @Test
    void theDirectoryForACopyOfStandardInputIsSynced() throws IOException {
        List<Path> files = List.of(StandardStream.DASH);
        Path copy = root.resolve("new/copy");
        InputStream in = System.in;
        System.setIn(InputStream.nullInputStream());
        try {
            assertThat(SyncTrace.of(root, () -> StandardStream.spoolStandardInput(files, copy)))
                    .startsWith("sync .");
        } finally {
            System.setIn(in);
        }
    }
}

package coterie.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.backup.store.BackupManifest;
import coterie.cli.backup.store.DirectoryStore;
import coterie.storage.lmdb.SyncTrace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that {@code backup-all} and {@code restore-all} sync what must survive a power loss. */
class BackupSyncOrderTest {

    @TempDir private Path root;

    @Test
    void aStoredFileIsSyncedBeforeItGetsItsName() throws IOException {
        Path file = Files.writeString(root.resolve("file"), "text");

        assertThat(SyncTrace.of(root, () -> new DirectoryStore(root.resolve("a")).put("b/f", file)))
                .containsSubsequence(
                        "sync .", "sync a", "sync a/b/f.*.part", "createLink", "sync a/b");
    }

    @Test
    void theDeletionOfAManifestIsSynced() throws IOException {
        Files.createFile(root.resolve(BackupManifest.NAME));

        assertThat(SyncTrace.of(root, () -> new DirectoryStore(root).delete(BackupManifest.NAME)))
                .containsExactly("sync .");
    }

    @Test
    void keptNodeBackupsAreSyncedBeforeTheirDirectoryGetsItsName() throws IOException {
        Path file = Files.createFile(root.resolve("n1.zip"));
        SyncTrace.Action keep =
                () -> {
                    try (BackupWorkspace work = new BackupWorkspace(root.resolve("work"), false)) {
                        work.keep("kept", List.of(file));
                    }
                };

        assertThat(SyncTrace.of(root, keep))
                .containsExactly(
                        "sync .",
                        "sync n1.zip",
                        "move",
                        "sync work/coterie-backup-*/kept*",
                        "move",
                        "sync work");
    }

    @Test
    void theProgressOfARestoreIsSyncedAndSoIsItsDeletion() throws IOException {
        RestoreSelection selection = new RestoreSelection("", List.of());
        SyncTrace.Action restore =
                () -> {
                    try (RestoreDirectory work = new RestoreDirectory(root, "b", "c", selection)) {
                        new SavedProgress(work.path(), "p").put("key", "value");
                        work.deleteProgress();
                    }
                };

        assertThat(SyncTrace.of(root, restore))
                .map(step -> step.replaceFirst("restore-[^/]+", "r"))
                .containsExactly(
                        "sync .", "write r/p.tmp", "sync r/p.tmp", "move", "sync r", "sync r");
    }
}

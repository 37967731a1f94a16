package coterie.server.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import coterie.replication.rollback.ProcessRun;
import coterie.replication.rollback.PurgeHistory;
import coterie.replication.rollback.RunHistory;
import coterie.ring.ClusterId;
import coterie.ring.NodeId;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.lmdb.DataDirectory;
import coterie.storage.lmdb.file.DurableFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a data directory is detected as a copy after it is restored with common tools such as
 * cp, rsync and tar.
 */
class RunHistoryFileTest {

    @TempDir private Path parent;

    private DataDirectory open() throws IOException {
        return DataDirectory.open(
                parent.resolve("data"),
                new ClusterId("0123456789abcdef"),
                new NodeId("n1"),
                StorageSettings.defaults(1));
    }

    private static byte[] history(DataDirectory directory, int runs) throws IOException {
        return new RunHistory(
                        Collections.nCopies(runs, ProcessRun.NONE),
                        new TreeMap<>(),
                        0,
                        directory.fileIdentity(),
                        0,
                        PurgeHistory.NONE)
                .encode();
    }

    private void save(int runs) throws IOException {
        try (DataDirectory directory = open()) {
            directory.runHistoryFile().write(history(directory, runs));
        }
    }

    /** Also writes the history back, as a starting node does. */
    private boolean isDetectedAsCopy() throws Exception {
        try (DataDirectory directory = open()) {
            RunHistory history = RunHistoryFile.read(directory.runHistoryFile());
            directory.runHistoryFile().write(history.encode());
            return history.fileIdentity() != directory.fileIdentity();
        }
    }

    private int shell(String command) throws Exception {
        return new ProcessBuilder("sh", "-ec", command)
                .directory(parent.toFile())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start()
                .waitFor();
    }

    @Tag("ci")
    @ParameterizedTest
    @ValueSource(
            strings = {
                "cp -a copy/. data",
                "cp -R copy/. data",
                "rsync -a --delete copy/ data",
                "rsync -a --inplace copy/ data",
                "tar -C copy -cf - . | tar -C data -xf -",
                "rm -r data; mv copy data"
            })
    void aRestoreIsDetectedAndRememberedAcrossRestarts(String restore) throws Exception {
        assumeTrue(shell("command -v " + restore.split(" ", 2)[0]) == 0);
        save(1);
        // This JVM may have loaded the libraries, and would crash if they were overwritten.
        assertThat(shell("cp -a data copy; rm -rf copy/native")).isZero();
        // Save twice more, because file systems tend to reuse the inode of the file's first version
        // for its third version.
        save(2);
        save(3);

        assertThat(shell(restore)).isZero();

        assertThat(isDetectedAsCopy()).isTrue();
        assertThat(isDetectedAsCopy()).isTrue();
    }

    @Test
    void renameAndPermissionChangeAreNotDetectedAsCopy() throws Exception {
        save(1);

        assertThat(shell("mv data moved; mv moved data; chmod -R g+w data")).isZero();

        assertThat(isDetectedAsCopy()).isFalse();
    }

    @Test
    void fileOfVersion030IsNotDetectedAsCopyAndStaysBackwardCompatible() throws Exception {
        DurableFile oldFormatFile = new DurableFile(parent.resolve("data"), "coterie.lives");
        byte[] history;
        try (DataDirectory directory = open()) {
            history = history(directory, 1);
        }
        oldFormatFile.write(history);

        assertThat(isDetectedAsCopy()).isFalse();
        assertThat(RunHistory.decode(((DurableFile.Intact) oldFormatFile.read()).bytes()).encode())
                .isEqualTo(history);
    }
}

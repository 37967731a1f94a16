package coterie.cli.setup;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.storage.lmdb.SyncTrace;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SetupSyncOrderTest {
    @Test
    void everyNewFileAndDirectoryIsSynced(@TempDir Path root) throws IOException {
        Map<Path, String> files = Map.of(root.resolve("c/operator/ca.key"), "key");

        assertThat(SyncTrace.of(root, () -> NewFiles.write(files)))
                .containsExactly(
                        "write c/operator/ca.key",
                        "sync c/operator/ca.key",
                        "sync .",
                        "sync c",
                        "sync c/operator");
    }
}

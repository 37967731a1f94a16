package coterie.storage.lmdb;

import coterie.storage.EngineHarness;
import coterie.storage.StorageReadContract;
import coterie.storage.core.runtime.Durability;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the read contract with async durability, and a sync interval so long that all reads come
 * from the memtable.
 */
final class LmdbAsyncReadContractTest extends StorageReadContract {

    @TempDir Path directory;

    private int openCount;

    @Override
    protected EngineHarness open(EngineHarness.Bounds bounds) {
        return new LmdbHarness(
                directory.resolve("folder-" + ++openCount),
                bounds,
                Durability.ASYNC,
                Duration.ofHours(1));
    }
}

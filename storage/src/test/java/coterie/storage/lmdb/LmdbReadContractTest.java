package coterie.storage.lmdb;

import coterie.storage.EngineHarness;
import coterie.storage.StorageReadContract;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;

final class LmdbReadContractTest extends StorageReadContract {

    @TempDir Path directory;

    private int openCount;

    @Override
    protected EngineHarness open(EngineHarness.Bounds bounds) {
        return new LmdbHarness(directory.resolve("folder-" + ++openCount), bounds);
    }
}

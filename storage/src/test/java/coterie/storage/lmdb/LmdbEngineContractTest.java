package coterie.storage.lmdb;

import coterie.storage.EngineHarness;
import coterie.storage.StorageEngineContract;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;

final class LmdbEngineContractTest extends StorageEngineContract {

    @TempDir Path directory;

    private int openCount;

    @Override
    protected EngineHarness open(EngineHarness.Bounds bounds) {
        return new LmdbHarness(directory.resolve("folder-" + ++openCount), bounds);
    }
}

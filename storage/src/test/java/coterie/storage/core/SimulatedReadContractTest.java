package coterie.storage.core;

import coterie.storage.EngineHarness;
import coterie.storage.StorageReadContract;

class SimulatedReadContractTest extends StorageReadContract {

    @Override
    protected EngineHarness open(EngineHarness.Bounds bounds) {
        return new SimulatedHarness(bounds);
    }
}

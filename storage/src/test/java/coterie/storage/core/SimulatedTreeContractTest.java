package coterie.storage.core;

import coterie.storage.EngineHarness;
import coterie.storage.StorageTreeContract;

class SimulatedTreeContractTest extends StorageTreeContract {

    @Override
    protected EngineHarness open(EngineHarness.Bounds bounds) {
        return new SimulatedHarness(bounds);
    }
}

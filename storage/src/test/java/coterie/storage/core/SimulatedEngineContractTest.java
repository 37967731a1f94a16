package coterie.storage.core;

import coterie.storage.EngineHarness;
import coterie.storage.StorageEngineContract;

class SimulatedEngineContractTest extends StorageEngineContract {

    @Override
    protected EngineHarness open(EngineHarness.Bounds bounds) {
        return new SimulatedHarness(bounds);
    }
}

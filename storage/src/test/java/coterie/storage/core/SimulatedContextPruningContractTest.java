package coterie.storage.core;

import coterie.storage.ContextPruningContract;
import coterie.storage.EngineHarness;

class SimulatedContextPruningContractTest extends ContextPruningContract {

    @Override
    protected EngineHarness open(EngineHarness.Bounds bounds) {
        return new SimulatedHarness(bounds);
    }
}

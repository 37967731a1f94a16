package coterie.storage.core;

import coterie.storage.EngineHarness;
import coterie.storage.HintBoundContract;

class SimulatedHintBoundContractTest extends HintBoundContract {

    @Override
    protected EngineHarness open(EngineHarness.Bounds bounds) {
        return new SimulatedHarness(bounds);
    }
}

package coterie.storage.core;

import coterie.storage.EngineHarness;
import coterie.storage.HintContract;

class SimulatedHintContractTest extends HintContract {

    @Override
    protected EngineHarness open(EngineHarness.Bounds bounds) {
        return new SimulatedHarness(bounds);
    }
}

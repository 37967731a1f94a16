package coterie.storage.core;

import coterie.storage.EngineHarness;
import coterie.storage.ForgettingContract;

class SimulatedForgettingContractTest extends ForgettingContract {

    @Override
    protected EngineHarness open(EngineHarness.Bounds bounds) {
        return new SimulatedHarness(bounds);
    }
}

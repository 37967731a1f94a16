package coterie.storage.core;

import coterie.storage.EngineHarness;
import coterie.storage.RegisterRowContract;

class SimulatedRegisterRowContractTest extends RegisterRowContract {

    @Override
    protected EngineHarness open(EngineHarness.Bounds bounds) {
        return new SimulatedHarness(bounds);
    }
}

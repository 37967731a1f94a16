package coterie.storage.core;

import coterie.storage.EngineHarness;
import coterie.storage.RegisterRowContract;

/** In async durability, where a crash may take back all but cells. */
class SimulatedAsyncRegisterRowContractTest extends RegisterRowContract {

    @Override
    protected EngineHarness open(EngineHarness.Bounds bounds) {
        return new SimulatedHarness(bounds, Durability.ASYNC);
    }
}

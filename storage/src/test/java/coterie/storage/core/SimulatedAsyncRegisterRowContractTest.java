package coterie.storage.core;

import coterie.storage.EngineHarness;
import coterie.storage.RegisterRowContract;
import coterie.storage.core.runtime.Durability;

/**
 * Runs {@link RegisterRowContract} with async durability. Even in that mode, acknowledged register
 * rows (the state of strong keys) must survive a crash.
 */
class SimulatedAsyncRegisterRowContractTest extends RegisterRowContract {

    @Override
    protected EngineHarness open(EngineHarness.Bounds bounds) {
        return new SimulatedHarness(bounds, Durability.ASYNC);
    }
}

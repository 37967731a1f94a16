package coterie.storage.core;

import coterie.storage.CellContract;
import coterie.storage.EngineHarness;

/** In async durability, where a crash may take back all but cells. */
class SimulatedAsyncCellContractTest extends CellContract {

    @Override
    protected EngineHarness open(EngineHarness.Bounds bounds) {
        return new SimulatedHarness(bounds, Durability.ASYNC);
    }
}

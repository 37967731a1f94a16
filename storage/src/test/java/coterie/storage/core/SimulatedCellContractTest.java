package coterie.storage.core;

import coterie.storage.CellContract;
import coterie.storage.EngineHarness;

class SimulatedCellContractTest extends CellContract {

    @Override
    protected EngineHarness open(EngineHarness.Bounds bounds) {
        return new SimulatedHarness(bounds);
    }
}

package coterie.storage.core;

import coterie.storage.EngineHarness;
import coterie.storage.SideTableContract;

class SimulatedSideTableContractTest extends SideTableContract {

    @Override
    protected EngineHarness open(EngineHarness.Bounds bounds) {
        return new SimulatedHarness(bounds);
    }
}

package coterie.simulator.cluster;

import coterie.cluster.environment.StateStore;
import coterie.node.RemovalGuard;
import coterie.ring.NodeId;
import coterie.simulator.check.TracedScheduler;

/** Carries out what a process's {@link RemovalGuard} decides. */
final class SimulatedRemoval implements RemovalGuard.Host {

    private final TracedScheduler scheduler;
    private final NodeId self;
    private final StateDisk disk;
    private final StateStore store;
    private final Runnable onMissedPurge;
    private final Runnable retire;
    private boolean isServing = true;

    SimulatedRemoval(
            TracedScheduler scheduler,
            NodeId self,
            StateDisk disk,
            StateStore store,
            Runnable onMissedPurge,
            Runnable retire) {
        this.scheduler = scheduler;
        this.self = self;
        this.disk = disk;
        this.store = store;
        this.onMissedPurge = onMissedPurge;
        this.retire = retire;
    }

    @Override
    public boolean isServing() {
        return isServing;
    }

    @Override
    public void stopServing(String reason) {
        scheduler.trace(self + " leaves", reason);
        isServing = false;
    }

    @Override
    public void storeRemoval() {
        store.save(new byte[1], () -> {});
    }

    @Override
    public void onMissedPurge() {
        onMissedPurge.run();
    }

    @Override
    public boolean isRemovalStored() {
        return disk.read().length > 0;
    }

    @Override
    public void exit(boolean isGraceful, String reason) {
        scheduler.after(0, self + " has left", retire);
    }
}

package coterie.simulator.cluster;

import coterie.replication.RemovalGuard;
import coterie.replication.shard.StateStore;

/** Carries out what a process's {@link RemovalGuard} decides. */
final class SimulatedRemoval implements RemovalGuard.Host {

    private final TracedScheduler scheduler;
    private final SimulatedProcess process;
    private final StateStore store;
    private boolean isServing = true;

    SimulatedRemoval(TracedScheduler scheduler, SimulatedProcess process, StateStore store) {
        this.scheduler = scheduler;
        this.process = process;
        this.store = store;
    }

    @Override
    public boolean isServing() {
        return isServing;
    }

    @Override
    public void stopServing(String reason) {
        scheduler.trace(process.self() + " leaves", reason);
        isServing = false;
    }

    @Override
    public void storeRemoval() {
        store.save(new byte[1], () -> {});
    }

    @Override
    public boolean isRemovalStored() {
        return process.machine().removalDisk().read().length > 0;
    }

    @Override
    public void exit(boolean isGraceful, String reason) {
        scheduler.after(
                0,
                process.self() + " has left",
                () -> process.runIfAlive(process.machine()::retire));
    }
}

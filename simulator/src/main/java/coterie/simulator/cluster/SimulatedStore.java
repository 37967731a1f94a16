package coterie.simulator.cluster;

import coterie.cluster.environment.StateStore;
import coterie.storage.testkit.SimulatedDevice;
import java.util.SplittableRandom;

/** A process's {@link StateStore} on a {@link StateDisk}. Each save takes virtual time. */
final class SimulatedStore implements StateStore {

    private final SimulatedCluster cluster;
    private final SimulatedProcess process;
    private final StateDisk disk;
    private final SimulatedMailbox mailbox;
    private final SplittableRandom random;
    private final String description;

    /**
     * @param description names the saved state in the trace
     */
    SimulatedStore(
            SimulatedCluster cluster,
            SimulatedProcess process,
            StateDisk disk,
            SimulatedMailbox mailbox,
            SplittableRandom random,
            String description) {
        this.cluster = cluster;
        this.process = process;
        this.disk = disk;
        this.mailbox = mailbox;
        this.random = random;
        this.description = description;
    }

    @Override
    public void save(byte[] state, Runnable onDurable) {
        disk.beginSave(state);
        sync(onDurable);
    }

    /** Like the real store, it retries until a failed disk recovers. */
    private void sync(Runnable onDurable) {
        SimulatedDevice device = process.machine().disks().disk(0).device();
        long nanos = cluster.scenario().latency().syncNanos(random) + device.extraSyncNanos();
        cluster.scheduler()
                .after(
                        nanos,
                        process.self() + " saves " + description,
                        () -> {
                            if (device.isHung() || device.hasFailed()) {
                                device.onRecovery(() -> sync(onDurable));
                            } else if (process.isAlive()) {
                                disk.completeSave();
                                mailbox.post(onDurable);
                            }
                        });
    }
}

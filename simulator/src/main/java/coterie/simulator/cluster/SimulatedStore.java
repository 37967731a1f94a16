package coterie.simulator.cluster;

import coterie.replication.shard.StateStore;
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
        long nanos =
                cluster.scenario().latency().syncNanos(random)
                        + process.machine().extraSyncNanos(0);
        cluster.scheduler()
                .after(
                        nanos,
                        process.self() + " saves " + description,
                        () -> {
                            if (process.isAlive()) {
                                disk.completeSave();
                                mailbox.post(onDurable);
                            }
                        });
    }
}

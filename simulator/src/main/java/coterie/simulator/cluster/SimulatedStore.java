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
    private final String what;

    /**
     * @param what it saves, for the trace
     */
    SimulatedStore(
            SimulatedCluster cluster,
            SimulatedProcess process,
            StateDisk disk,
            SimulatedMailbox mailbox,
            SplittableRandom random,
            String what) {
        this.cluster = cluster;
        this.process = process;
        this.disk = disk;
        this.mailbox = mailbox;
        this.random = random;
        this.what = what;
    }

    @Override
    public void save(byte[] state, Runnable durable) {
        disk.begin(state);
        long nanos = cluster.scenario().pace().syncNanos(random) + process.machine().slowness(0);
        cluster.schedule()
                .after(
                        nanos,
                        process.self() + " saves " + what,
                        () -> {
                            if (process.isAlive()) {
                                disk.end();
                                mailbox.post(durable);
                            }
                        });
    }
}

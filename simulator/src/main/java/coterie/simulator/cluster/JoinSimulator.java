package coterie.simulator.cluster;

import coterie.consensus.Snapshot;
import java.util.SplittableRandom;

/**
 * Simulates the join of machines that have no cluster metadata: new nodes, and members that lost
 * their disks and rejoin under the same id. Any member that knows the machine supplies a snapshot,
 * from which the machine starts as an acceptor that has never voted.
 */
public final class JoinSimulator {

    private static final long POLL_NANOS = 250 * Scenario.MILLIS;

    private final SimulatedCluster cluster;
    private final SplittableRandom random;

    JoinSimulator(SimulatedCluster cluster, SplittableRandom random) {
        this.cluster = cluster;
        this.random = random;
    }

    /** Retries until the machine has joined or is retired. */
    void joinWithRetries(Machine machine) {
        tryJoin(machine);
        if (machine.metadataLogDisk() == null && !machine.isRetired()) {
            cluster.scheduler()
                    .after(POLL_NANOS, machine.id() + " retries joining", machine::start);
        }
    }

    /**
     * Starts the machine if a running member knows it as a member, or retires it if it is known as
     * a former member.
     */
    public void tryJoin(Machine machine) {
        for (SimulatedProcess process : cluster.processes()) {
            if (!process.acceptsJoins()) {
                continue;
            }
            if (process.isFormerMember(machine.id())) {
                machine.retire();
                return;
            }
            SimulatedMetadataLog log = process.metadataLog();
            if (log != null && log.acceptsPeer(machine.id())) {
                process.runIfAlive(() -> startFromSnapshot(machine, log.metadataLog().snapshot()));
                return;
            }
        }
    }

    private void startFromSnapshot(Machine machine, Snapshot snapshot) {
        if (machine.metadataLogDisk() == null) {
            cluster.metadataChecker().resetProgress(machine.id());
            machine.setMetadataLogDisk(cluster.logProtocol().createDisk(snapshot, random));
            machine.reactivate();
        }
    }
}

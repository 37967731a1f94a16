package coterie.simulator.cluster;

import coterie.consensus.Snapshot;
import java.util.SplittableRandom;

/**
 * Simulates the join of machines that have no cluster metadata: new nodes, and members that lost
 * their disks and rejoin under the same id. Any member that knows the machine supplies a snapshot,
 * from which the machine starts as an acceptor that has never voted.
 */
final class JoinSimulator {

    private static final long POLL_NANOS = 250 * Scenario.MILLIS;

    private final SimulatedCluster cluster;
    private final SplittableRandom random;

    JoinSimulator(SimulatedCluster cluster, SplittableRandom random) {
        this.cluster = cluster;
        this.random = random;
    }

    /** The machine asks again and again until it is let in, or is out of use. */
    void awaits(Machine machine) {
        letIn(machine);
        if (machine.metadataLog() == null && !machine.isRetired()) {
            cluster.schedule()
                    .after(POLL_NANOS, machine.id() + " asks to be let in", machine::start);
        }
    }

    /** Lets it in if some member that runs knows it for one, or tells it that it is none more. */
    void letIn(Machine machine) {
        for (SimulatedProcess process : cluster.servers()) {
            if (process.isFormer(machine.id())) {
                machine.retire();
                return;
            }
            SimulatedMetadataLog part = process.metadataLog();
            if (part != null && part.admits(machine.id())) {
                process.run(() -> begin(machine, part.metadataLog().snapshot()));
                return;
            }
        }
    }

    private void begin(Machine machine, Snapshot log) {
        if (machine.metadataLog() == null) {
            cluster.chronicle().beginsAnew(machine.id());
            machine.keepAgreement(cluster.logs().disk(log, random));
            machine.comeBack();
        }
    }
}

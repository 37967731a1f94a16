package coterie.simulator.run;

import coterie.cluster.environment.Event;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.simulator.check.Rule;
import coterie.simulator.cluster.Machine;
import coterie.simulator.cluster.Scenario;
import coterie.simulator.cluster.SimulatedCluster;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.StoredRecord;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Checks that a healed cluster converges without client requests: replicas are equal and verified,
 * no repair is pending, and further rounds repair nothing.
 */
final class ConvergenceChecker {

    /** The time within which continuous anti-entropy repair must make all replicas equal. */
    static final long TIMEOUT_NANOS = 90_000 * Scenario.MILLIS;

    private static final long ROUND_NANOS = 5_000 * Scenario.MILLIS;

    /** Nothing may be repaired in these rounds. */
    private static final int ROUNDS_AFTER_CONVERGENCE = 2;

    private final SimulatedCluster cluster;
    private final Runnable onDone;
    private long deadlineNanos;
    private boolean hadCorruption;

    /**
     * @param onDone runs when the check has finished, whether or not it passed
     */
    ConvergenceChecker(SimulatedCluster cluster, Runnable onDone) {
        this.cluster = cluster;
        this.onDone = onDone;
        this.deadlineNanos = cluster.scheduler().now() + TIMEOUT_NANOS;
    }

    /**
     * Starts while failures are still injected for the given time. The timeout counts from their
     * end.
     */
    void startDuringFailures(long failureDurationNanos) {
        long failuresEndNanos = cluster.scheduler().now() + failureDurationNanos;
        deadlineNanos += failureDurationNanos;
        runRoundsUntil(failuresEndNanos);
    }

    private void runRoundsUntil(long nanos) {
        if (cluster.scheduler().now() > nanos + ROUND_NANOS) {
            start();
        } else {
            runRound(() -> runRoundsUntil(nanos));
        }
    }

    void start() {
        String divergence = describeDivergence();
        if (divergence.isEmpty()) {
            hadCorruption = hasCorruption();
            // One more round: the repair that made the replicas equal may not have been counted by
            // its initiator yet.
            runRound(() ->
                    runRoundsExpectingNoRepairs(ROUNDS_AFTER_CONVERGENCE, repairedKeyCount()));
        } else if (cluster.scheduler().now() < deadlineNanos) {
            runRound(this::start);
        } else {
            cluster.violations().report(Rule.REPLICAS_CONVERGE, divergence);
            onDone.run();
        }
    }

    private void runRound(Runnable next) {
        cluster.acceptReportedLosses();
        cluster.processes()
                .forEach(process ->
                        process.runIfAlive(() -> process.node().repair().startRound(_ -> {})));
        cluster.scheduler().after(ROUND_NANOS, "repair round", next);
    }

    private void runRoundsExpectingNoRepairs(int rounds, int repairedBefore) {
        if (rounds == 0) {
            int repaired = repairedKeyCount() - repairedBefore;
            cluster.violations()
                    .require(
                            repaired == 0 || hadCorruption,
                            Rule.REPAIR_COMES_TO_REST,
                            repaired + " keys were repaired though all replicas were equal");
            onDone.run();
        } else {
            runRound(() -> runRoundsExpectingNoRepairs(rounds - 1, repairedBefore));
        }
    }

    /**
     * A corrupt record is repaired whenever it is detected, so it excuses repairs after
     * convergence.
     */
    private boolean hasCorruption() {
        return cluster.scenario().keys().stream()
                .anyMatch(key ->
                        cluster.machines().stream()
                                .anyMatch(machine -> !machine.durableRecord(key).verified()));
    }

    private int repairedKeyCount() {
        return cluster.eventCounts().getOrDefault(Event.KEY_REPAIRED, 0);
    }

    /** Describes why the cluster has not converged, or returns an empty string if it has. */
    private String describeDivergence() {
        for (Machine machine : cluster.machines()) {
            if (machine.process() == null) {
                return machine.id() + " is not running";
            }
            if (!machine.disks().pendingRepairs().isEmpty() || machine.disks().needRecovery()) {
                return machine.id()
                        + " still has pending repairs: "
                        + machine.disks().pendingRepairs();
            }
        }
        for (Key key : cluster.scenario().keys()) {
            List<RecordLookup> replicas = replicaRecords(key);
            boolean equal =
                    replicas.stream()
                            .filter(RecordLookup::verified)
                            .allMatch(lookup -> isEqual(replicas.getFirst(), lookup));
            if (!equal && replicas.getFirst().verified()) {
                return "the replicas of " + key + " differ: " + replicas;
            }
        }
        return "";
    }

    /**
     * Returns the records of the key's primaries, for the largest N that any of them stores, with
     * verified records first. A corrupt record may stay unrepaired until the next scrub or read.
     */
    private List<RecordLookup> replicaRecords(Key key) {
        int replicaCount = 1;
        for (NodeId node : cluster.primaries(key, StoredRecord.MAX_REPLICA_COUNT)) {
            if (cluster.machine(node).durableRecord(key)
                    instanceof RecordLookup.Found(var record)) {
                replicaCount = Math.max(replicaCount, record.replicaCount());
            }
        }
        List<RecordLookup> replicas = new ArrayList<>();
        for (NodeId node : cluster.primaries(key, replicaCount)) {
            replicas.add(cluster.machine(node).durableRecord(key));
        }
        replicas.sort(Comparator.comparing(lookup -> !lookup.verified()));
        return replicas;
    }

    private static boolean isEqual(RecordLookup first, RecordLookup second) {
        return (first instanceof RecordLookup.Found(var firstRecord)
                        && second instanceof RecordLookup.Found(var secondRecord))
                ? (firstRecord.replicaCount() == secondRecord.replicaCount()
                        && firstRecord.siblings().equals(secondRecord.siblings()))
                : first.equals(second);
    }
}

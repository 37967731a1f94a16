package coterie.simulator.cluster;

import coterie.replication.shard.Event;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.RecordLookup;
import coterie.storage.StoredRecord;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Checks that a healed cluster converges without client requests: replicas are equal and verified,
 * no repair is pending, and further rounds repair nothing.
 */
final class ConvergenceChecker {

    /** After which all replicas are equal, rounds of anti-entropy following each other. */
    static final long TIMEOUT_NANOS = 90_000 * Scenario.MILLIS;

    private static final long ROUND_NANOS = 5_000 * Scenario.MILLIS;

    /** Rounds in which nothing may be repaired any more. */
    private static final int ROUNDS_AFTER_CONVERGENCE = 2;

    private final SimulatedCluster cluster;
    private final Runnable onDone;
    private long deadlineNanos;
    private boolean hadCorruption;

    /**
     * @param onDone runs when it has come to its end, well or not
     */
    ConvergenceChecker(SimulatedCluster cluster, Runnable onDone) {
        this.cluster = cluster;
        this.onDone = onDone;
        this.deadlineNanos = cluster.scheduler().now() + TIMEOUT_NANOS;
    }

    /** Begins while there is trouble for so long; what is promised counts from its end. */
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
            // A repair may have made them equal whose end is still on its way to whoever began it.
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
        cluster.processes()
                .forEach(process ->
                        process.runIfAlive(() -> process.node().repair().startRound(_ -> {})));
        cluster.scheduler().after(ROUND_NANOS, "round", next);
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

    /** What is found to have rotted is repaired whenever it is found. */
    private boolean hasCorruption() {
        return cluster.scenario().keys().stream()
                .anyMatch(key ->
                        cluster.machines().stream()
                                .anyMatch(machine -> !machine.durableRecord(key).verified()));
    }

    private int repairedKeyCount() {
        return cluster.eventCounts().getOrDefault(Event.KEY_REPAIRED, 0);
    }

    /** What still keeps the replicas from being equal, or nothing. */
    private String describeDivergence() {
        for (Machine machine : cluster.machines()) {
            if (machine.process() == null) {
                return machine.id() + " does not run";
            }
            if (!machine.disks().pendingRepairs().isEmpty() || machine.disks().needRecovery()) {
                return machine.id()
                        + " still owes comparisons: "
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
                return "the replicas of " + key + " hold " + replicas;
            }
        }
        return "";
    }

    /**
     * What those hold that should, by the largest N that any of them knows; first what is sure. A
     * record that has rotted may wait for the scrub, or for somebody who reads it.
     */
    private List<RecordLookup> replicaRecords(Key key) {
        List<RecordLookup> lookups = new ArrayList<>();
        int replicaCount = 1;
        for (NodeId node : cluster.primaries(key, StoredRecord.MAX_REPLICA_COUNT)) {
            RecordLookup lookup = cluster.machine(node).durableRecord(key);
            lookups.add(lookup);
            replicaCount =
                    lookup instanceof RecordLookup.Found(var record)
                            ? Math.max(replicaCount, record.replicaCount())
                            : replicaCount;
        }
        List<RecordLookup> replicas =
                new ArrayList<>(lookups.subList(0, Math.min(replicaCount, lookups.size())));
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

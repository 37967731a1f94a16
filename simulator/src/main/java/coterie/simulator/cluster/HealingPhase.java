package coterie.simulator.cluster;

import coterie.replication.api.GetRequest;
import coterie.replication.api.ListOutcome;
import coterie.replication.api.ListRequest;
import coterie.replication.api.ReadOutcome;
import coterie.ring.Key;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.storage.RecordLookup;
import coterie.storage.version.Siblings;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The final phase of a run. All failures end, and every key is read from all replicas until nothing
 * changes. The replicas must then be equal and hold every guaranteed write.
 */
final class HealingPhase {

    /**
     * After which a change of the ring has ended, and those that follow from it. A record that had
     * to be verified before it may be dropped is looked at again after up to 75 seconds.
     */
    static final long RING_CHANGE_TIMEOUT_NANOS = 90_000 * Scenario.MILLIS;

    private static final long SETTLE_NANOS = 12_000 * Scenario.MILLIS;

    /** After which all hints have been brought to where they belong, or been given up. */
    private static final long HANDOFF_TIMEOUT_NANOS = 45_000 * Scenario.MILLIS;

    /** A round of exchanges and both graces of a collection fit into it. */
    private static final long PURGE_WAIT_NANOS = 60_000 * Scenario.MILLIS;

    /** One run of so many ends with records that are lost silently. */
    private static final int SILENT_LOSS_ONE_IN = 4;

    /** In one run of so many trouble comes back while the replicas are brought together. */
    private static final int REPAIR_FAILURES_ONE_IN = 4;

    private static final long POLL_NANOS = 500 * Scenario.MILLIS;
    private static final long TIMEOUT_NANOS = 5_000 * Scenario.MILLIS;
    private static final int MAX_ATTEMPTS = 30;

    private final SimulatedCluster cluster;
    private final SplittableRandom random;
    private final ResponseChecker checker;
    private final Deque<Key> keysToRead;
    private final Deque<String> bucketsToList;
    private boolean done;

    HealingPhase(SimulatedCluster cluster, SplittableRandom random) {
        this.cluster = cluster;
        this.random = random;
        this.checker = new ResponseChecker(cluster);
        this.keysToRead = new ArrayDeque<>(cluster.scenario().keys());
        this.bucketsToList =
                new ArrayDeque<>(
                        new TreeSet<>(
                                cluster.scenario().keys().stream().map(Key::bucket).toList()));
    }

    void start() {
        cluster.scheduler().trace("healing", "");
        cluster.beginHealing();
        cluster.machines().forEach(Machine::clearDiskFaults);
        cluster.machines().forEach(Machine::start);
        cluster.scheduler()
                .after(
                        SETTLE_NANOS,
                        "settled",
                        () ->
                                awaitRingChange(
                                        cluster.scheduler().now() + RING_CHANGE_TIMEOUT_NANOS));
    }

    /**
     * The change of the ring that is in progress must end, and what is to be dropped be dropped.
     */
    private void awaitRingChange(long deadlineNanos) {
        Membership membership = cluster.metadataChecker().latestMetadata().membership();
        boolean isFinished =
                !cluster.hasPendingRingChanges() && membership.pendingDrops().isEmpty();
        if (!isFinished && cluster.scheduler().now() < deadlineNanos) {
            cluster.scheduler().after(POLL_NANOS, "ring", () -> awaitRingChange(deadlineNanos));
            return;
        }
        cluster.violations()
                .require(
                        isFinished,
                        Rule.CHANGES_END,
                        "epoch "
                                + membership.epoch()
                                + " stays, with "
                                + membership.pendingChange()
                                + " under way and dropping "
                                + membership.pendingDrops());
        awaitHintDelivery(cluster.scheduler().now() + HANDOFF_TIMEOUT_NANOS - SETTLE_NANOS);
    }

    private void awaitHintDelivery(long deadlineNanos) {
        int remainingHints =
                cluster.machines().stream().mapToInt(machine -> machine.disks().hintCount()).sum();
        if (remainingHints > 0 && cluster.scheduler().now() < deadlineNanos) {
            cluster.scheduler().after(POLL_NANOS, "hints", () -> awaitHintDelivery(deadlineNanos));
            return;
        }
        cluster.violations()
                .require(
                        remainingHints == 0,
                        Rule.HINTS_END_WELL,
                        remainingHints + " hints are left");
        cluster.machines().forEach(cluster.hintChecker()::checkStoredHints);
        boolean injectsFailures =
                !cluster.scenario().nodeFailures().equals(Scenario.NodeFailures.NONE);
        if (injectsFailures && random.nextInt(REPAIR_FAILURES_ONE_IN) == 0) {
            new RepairPhaseNemesis(cluster, random.split()).start();
            new ConvergenceChecker(cluster, this::awaitPurges)
                    .startDuringFailures(RepairPhaseNemesis.DURATION_NANOS);
        } else {
            new ConvergenceChecker(cluster, this::awaitPurges).start();
        }
    }

    /** Trouble breaks off most proofs that something may be forgotten, so they get a calm time. */
    private void awaitPurges() {
        if (cluster.scenario().isLongRun()) {
            cluster.scheduler().after(PURGE_WAIT_NANOS, "lingered", this::maybeLoseRecords);
        } else {
            maybeLoseRecords();
        }
    }

    /** Some records are lost behind the nodes' backs, and must come back. */
    private void maybeLoseRecords() {
        SilentRecordLoss loss = new SilentRecordLoss(cluster, random);
        if (random.nextInt(SILENT_LOSS_ONE_IN) == 0 && loss.loseRecords()) {
            cluster.scheduler()
                    .after(
                            SETTLE_NANOS,
                            "lost",
                            () -> {
                                loss.restart();
                                new ConvergenceChecker(cluster, this::runNextCheck).start();
                            });
        } else {
            runNextCheck();
        }
    }

    boolean isDone() {
        return done;
    }

    private void runNextCheck() {
        Key key = keysToRead.poll();
        String bucket = key == null ? bucketsToList.poll() : null;
        if (key != null) {
            checkKey(key, 1);
        } else if (bucket != null) {
            checkListing(bucket, 1);
        } else {
            for (SimulatedProcess process : cluster.processes()) {
                for (ClientRequest request : process.pendingRequests()) {
                    // A plot may have requests in progress whose time is not up.
                    cluster.violations()
                            .require(
                                    !request.isLate(),
                                    Rule.ANSWERED_ONCE,
                                    request + " was never answered");
                }
            }
            done = true;
        }
    }

    private void checkKey(Key key, int attempt) {
        List<SimulatedProcess> processes = cluster.processes();
        if (processes.isEmpty()) {
            cluster.violations().report(Rule.REPLICAS_CONVERGE, "no node runs");
            done = true;
            return;
        }
        SimulatedProcess process = processes.get(attempt % processes.size());
        RequestedQuorum quorum = RequestedQuorum.allReplicas(cluster.minPartitionOwnerCount());
        ResponseChecker.PendingRead pendingRead =
                checker.beginRead(process, key, quorum, null, TIMEOUT_NANOS, "the healer");
        GetRequest request =
                new GetRequest(key, null, quorum.n(), quorum.count(), quorum.kind(), TIMEOUT_NANOS);
        process.node()
                .ordinaryKeys()
                .get(
                        request,
                        pendingRead
                                .request()
                                .withResponseChecks(outcome -> {
                                    pendingRead.check(outcome);
                                    boolean readSucceeded = outcome instanceof ReadOutcome.Read;
                                    cluster.scheduler()
                                            .after(
                                                    POLL_NANOS,
                                                    "healer",
                                                    () ->
                                                            compareReplicas(
                                                                    key, readSucceeded, attempt));
                                }));
    }

    private void compareReplicas(Key key, boolean readSucceeded, int attempt) {
        Siblings common = readSucceeded ? commonSiblings(key) : null;
        if (common == null && attempt < MAX_ATTEMPTS) {
            checkKey(key, attempt + 1);
            return;
        }
        if (common == null) {
            cluster.violations()
                    .report(
                            Rule.REPLICAS_CONVERGE,
                            "the replicas of "
                                    + key
                                    + " stay different, or do not serve: "
                                    + replicaRecords(key));
        } else {
            BitSet knownWrites = cluster.history(key).checkSiblings(common, "the healed cluster");
            cluster.guarantees(key).checkFinalState(knownWrites);
        }
        runNextCheck();
    }

    /** What every replica holds, or null if they differ or are not sure. */
    private @Nullable Siblings commonSiblings(Key key) {
        List<RecordLookup> lookups = replicaRecords(key);
        Siblings first = lookups.getFirst().siblings();
        boolean equal =
                lookups.stream()
                        .allMatch(lookup -> lookup.verified() && lookup.siblings().equals(first));
        return equal ? first : null;
    }

    private List<RecordLookup> replicaRecords(Key key) {
        List<RecordLookup> lookups = new ArrayList<>();
        for (NodeId node : cluster.primaries(key, cluster.minPartitionOwnerCount())) {
            lookups.add(cluster.machine(node).durableRecord(key));
        }
        return lookups;
    }

    private void checkListing(String bucket, int attempt) {
        List<SimulatedProcess> processes = cluster.processes();
        SimulatedProcess process = processes.get(attempt % processes.size());
        ListRequest list =
                new ListRequest(bucket, new byte[0], null, ListRequest.MAX_LIMIT, TIMEOUT_NANOS);
        ClientRequest request =
                new ClientRequest(cluster, process, "the healer lists " + bucket, TIMEOUT_NANOS);
        process.node()
                .ordinaryKeys()
                .list(
                        list,
                        request.withResponseChecks(outcome -> {
                            checker.checkListing(list, outcome);
                            List<Key> liveKeys =
                                    cluster.scenario().keys().stream()
                                            .filter(key ->
                                                    key.bucket().equals(bucket)
                                                            && !replicaRecords(key)
                                                                    .getFirst()
                                                                    .siblings()
                                                                    .isAbsent())
                                            .sorted()
                                            .toList();
                            boolean matches =
                                    outcome instanceof ListOutcome.Listed listed
                                            && listed.keys().stream()
                                                    .map(bytes -> Key.of(bucket, bytes))
                                                    .toList()
                                                    .equals(liveKeys);
                            cluster.violations()
                                    .require(
                                            matches,
                                            Rule.LISTING_IS_TRUE,
                                            bucket + " lists " + outcome + ", but has " + liveKeys);
                            runNextCheck();
                        }));
    }
}

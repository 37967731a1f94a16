package coterie.simulator.run;

import coterie.cluster.api.GetRequest;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.ring.Key;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.simulator.check.Rule;
import coterie.simulator.cluster.ClientRequest;
import coterie.simulator.cluster.Machine;
import coterie.simulator.cluster.Scenario;
import coterie.simulator.cluster.SimulatedCluster;
import coterie.simulator.cluster.SimulatedProcess;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.StoredRecord;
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
     * The time within which a ring change and its follow-up changes must finish. A record that must
     * be verified before it is dropped is checked again after up to 75 seconds.
     */
    static final long RING_CHANGE_TIMEOUT_NANOS = 90_000 * Scenario.MILLIS;

    private static final long SETTLE_NANOS = 12_000 * Scenario.MILLIS;

    /** The time within which every hint must be delivered or discarded. */
    private static final long HANDOFF_TIMEOUT_NANOS = 45_000 * Scenario.MILLIS;

    /** Long enough for one round of anti-entropy repair and both grace periods of a purge. */
    private static final long PURGE_WAIT_NANOS = 60_000 * Scenario.MILLIS;

    /** One in this many runs ends with a silent loss of records. */
    private static final int SILENT_LOSS_ONE_IN = 4;

    /** One in this many runs injects more failures while the replicas converge. */
    private static final int REPAIR_FAILURES_ONE_IN = 4;

    private static final long POLL_NANOS = 500 * Scenario.MILLIS;
    private static final long TIMEOUT_NANOS = 5_000 * Scenario.MILLIS;
    private static final int MAX_ATTEMPTS = 30;

    private final SimulatedCluster cluster;
    private final SplittableRandom random;
    private final ResponseChecker checker;
    private final Deque<Key> keysToRead;
    private final Deque<String> bucketsToList;
    private final Deque<Runnable> regionChecks = new ArrayDeque<>();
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
     * Waits until the current ring change has finished and former replicas have dropped their data.
     */
    private void awaitRingChange(long deadlineNanos) {
        cluster.acceptReportedLosses();
        Membership membership = cluster.metadataChecker().latestMetadata().membership();
        boolean isFinished =
                !cluster.hasPendingRingChanges() && membership.pendingDrops().isEmpty();
        if (!isFinished && cluster.scheduler().now() < deadlineNanos) {
            cluster.scheduler()
                    .after(POLL_NANOS, "poll ring change", () -> awaitRingChange(deadlineNanos));
            return;
        }
        cluster.violations()
                .require(
                        isFinished,
                        Rule.CHANGES_END,
                        "epoch "
                                + membership.epoch()
                                + " is stuck, with pending change "
                                + membership.pendingChange()
                                + " and pending drops "
                                + membership.pendingDrops());
        awaitHintDelivery(cluster.scheduler().now() + HANDOFF_TIMEOUT_NANOS - SETTLE_NANOS);
    }

    private void awaitHintDelivery(long deadlineNanos) {
        int remainingHints =
                cluster.machines().stream().mapToInt(machine -> machine.disks().hintCount()).sum();
        if (remainingHints > 0 && cluster.scheduler().now() < deadlineNanos) {
            cluster.scheduler()
                    .after(POLL_NANOS, "poll hints", () -> awaitHintDelivery(deadlineNanos));
            return;
        }
        cluster.violations()
                .require(
                        remainingHints == 0,
                        Rule.HINTS_END_WELL,
                        remainingHints + " hints are still undelivered");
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

    /** Failures abort most purges, so long runs get a quiet period in which purges can complete. */
    private void awaitPurges() {
        if (cluster.scenario().isLongRun()) {
            cluster.scheduler()
                    .after(PURGE_WAIT_NANOS, "end of purge wait", this::maybeLoseRecords);
        } else {
            maybeLoseRecords();
        }
    }

    /** In some runs, silently removes records, which anti-entropy repair must then restore. */
    private void maybeLoseRecords() {
        SilentRecordLoss loss = new SilentRecordLoss(cluster, random);
        if (random.nextInt(SILENT_LOSS_ONE_IN) == 0 && loss.loseRecords()) {
            cluster.scheduler()
                    .after(
                            SETTLE_NANOS,
                            "restart after record loss",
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
            List<SimulatedProcess> processes = cluster.processes();
            queueRegionChecks(bucket);
            checkListing(bucket, processes.get(1 % processes.size()), Quorum.Kind.STRICT);
        } else if (!regionChecks.isEmpty()) {
            regionChecks.remove().run();
        } else {
            for (SimulatedProcess process : cluster.processes()) {
                for (ClientRequest request : process.pendingRequests()) {
                    // A test script may still have requests in flight that have not timed out.
                    cluster.violations()
                            .require(
                                    !request.isLate(),
                                    Rule.ANSWERED_ONCE,
                                    request + " never got a response");
                }
            }
            done = true;
        }
    }

    private void checkKey(Key key, int attempt) {
        List<SimulatedProcess> processes = cluster.processes();
        if (processes.isEmpty()) {
            cluster.violations().report(Rule.REPLICAS_CONVERGE, "no node is running");
            done = true;
            return;
        }
        SimulatedProcess process = processes.get(attempt % processes.size());
        RequestedQuorum quorum = RequestedQuorum.allReplicas(cluster.minPartitionOwnerCount());
        ResponseChecker.PendingRead pendingRead =
                checker.beginRead(process, key, quorum, null, TIMEOUT_NANOS, "the final check");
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
                                                    "compare replicas",
                                                    () ->
                                                            compareReplicas(
                                                                    key, readSucceeded, attempt));
                                }));
    }

    private void compareReplicas(Key key, boolean readSucceeded, int attempt) {
        cluster.acceptReportedLosses();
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
                                    + " still differ or cannot be read: "
                                    + replicaRecords(key));
        } else {
            BitSet knownWrites = cluster.history(key).checkSiblings(common, "the healed cluster");
            cluster.guarantees(key).checkFinalState(knownWrites);
        }
        runNextCheck();
    }

    /**
     * Returns the siblings that all replicas store, or null if the replicas differ or any is
     * unverified.
     */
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
        int n = Math.min(cluster.minPartitionOwnerCount(), StoredRecord.MAX_REPLICA_COUNT);
        for (NodeId node :
                cluster.ring().preferenceList(cluster.partitioner().of(key), n).primaries()) {
            lookups.add(cluster.machine(node).durableRecord(key));
        }
        return lookups;
    }

    /**
     * Lists the bucket in each region. Local reads come first, because they make the region's
     * primaries equal whatever a record's N, as the final reads did for the global primaries.
     */
    private void queueRegionChecks(String bucket) {
        for (String region :
                cluster.ring().hasSeveralRegions() ? cluster.ring().regions() : List.<String>of()) {
            SimulatedProcess process =
                    cluster.processes().stream()
                            .filter(candidate ->
                                    cluster.ring()
                                            .member(candidate.self())
                                            .filter(member -> member.region().equals(region))
                                            .isPresent())
                            .findFirst()
                            .orElseThrow();
            cluster.scenario().keys().stream()
                    .filter(key -> key.bucket().equals(bucket))
                    .forEach(key -> regionChecks.add(() -> readLocally(key, process, 1)));
            regionChecks.add(() -> checkListing(bucket, process, Quorum.Kind.LOCAL));
        }
    }

    private void readLocally(Key key, SimulatedProcess process, int attempt) {
        RequestedQuorum quorum = RequestedQuorum.allReplicas(cluster.minPartitionOwnerCount());
        GetRequest request =
                new GetRequest(
                        key, null, quorum.n(), quorum.count(), Quorum.Kind.LOCAL, TIMEOUT_NANOS);
        process.node()
                .ordinaryKeys()
                .get(
                        request,
                        outcome -> {
                            boolean isRead = outcome instanceof ReadOutcome.Read;
                            cluster.violations()
                                    .require(
                                            isRead || attempt < MAX_ATTEMPTS,
                                            Rule.REPLICAS_CONVERGE,
                                            process.self()
                                                    + " cannot read "
                                                    + key
                                                    + " locally: "
                                                    + outcome);
                            cluster.scheduler()
                                    .after(
                                            isRead ? 0 : POLL_NANOS,
                                            "after a local read",
                                            isRead || attempt == MAX_ATTEMPTS
                                                    ? this::runNextCheck
                                                    : () -> readLocally(key, process, attempt + 1));
                        });
    }

    private void checkListing(String bucket, SimulatedProcess process, Quorum.Kind kind) {
        ListRequest list =
                new ListRequest(
                        bucket,
                        new byte[0],
                        null,
                        ListRequest.MAX_LIMIT,
                        null,
                        kind,
                        TIMEOUT_NANOS);
        ClientRequest request =
                new ClientRequest(
                        cluster, process, "the final check lists " + bucket, TIMEOUT_NANOS);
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
                                            bucket
                                                    + " lists "
                                                    + outcome
                                                    + ", but its live keys are "
                                                    + liveKeys);
                            runNextCheck();
                        }));
    }
}

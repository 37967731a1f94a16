package coterie.replication.repair;

import coterie.cluster.environment.Event;
import coterie.cluster.shard.ReplicaPlacement;
import coterie.cluster.shard.ReplicaTrust;
import coterie.cluster.shard.ShardContext;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Replicas;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.row.PendingRepair;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Schedules anti-entropy repair of a shard's partitions. It runs a {@link RepairSession} for each
 * pair of partition and peer once per round, and runs a pending repair as soon as the peer is
 * reachable.
 *
 * <p>Many sessions may compare their Merkle roots at once, which takes one request each. Only a few
 * are <em>admitted</em> to the expensive later stages. The least recently compared pairs go first,
 * so that rounds in quick succession starve no pair.
 */
public final class AntiEntropy {

    /** The maximum number of concurrent sessions per shard. */
    static final int MAX_SESSIONS = 64;

    /** The maximum number of sessions that are past the root comparison. */
    static final int MAX_ADMITTED_SESSIONS = 4;

    /** The interval at which pending repairs are retried. */
    static final long RETRY_NANOS = 3_000_000_000L;

    private static final long NANOS_PER_MILLI = 1_000_000;

    private final RepairContext repairContext;
    private final ShardContext shard;
    private final List<PartitionId> partitions;
    private final Map<PartitionPeer, PairState> pairStates = new TreeMap<>();
    private final SequencedSet<PartitionPeer> urgentPairs = new LinkedHashSet<>();
    private final Deque<PartitionPeer> scheduledPairs = new ArrayDeque<>();
    private final Set<PartitionPeer> runningPairs = new TreeSet<>();
    private final Map<PartitionPeer, Runnable> awaitingAdmission = new LinkedHashMap<>();
    private final Map<PartitionId, PartitionPeer> admittedByPartition = new TreeMap<>();
    private final DroppedHintRepair droppedHintRepair;
    private long sessionCounter;
    private Set<PartitionPeer> unfinishedPairs = new TreeSet<>();

    private volatile AntiEntropyStatus status = AntiEntropyStatus.NONE;
    private volatile @Nullable Long verifiedBeforeHandoverNanos;

    public AntiEntropy(
            RepairContext repairContext,
            DroppedHintRepair droppedHintRepair,
            List<PartitionId> partitions) {
        this.repairContext = repairContext;
        this.shard = repairContext.shard();
        this.partitions = partitions;
        this.droppedHintRepair = droppedHintRepair;
        rebuildPairs();
    }

    private void rebuildPairs() {
        Map<PartitionPeer, PairState> previous = new TreeMap<>(pairStates);
        pairStates.clear();
        for (PartitionId partition : partitions) {
            Replicas replicas = shard.placement().readReplicas(partition);
            for (NodeId peer : replicas.nodes()) {
                CommonRecords commonRecords =
                        CommonRecords.of(partition, replicas, shard.self(), peer);
                if (commonRecords != null) {
                    PartitionPeer pair = new PartitionPeer(partition, peer);
                    pairStates.put(pair, new PairState(commonRecords, previous.get(pair)));
                }
            }
        }
    }

    /**
     * Discards earlier verifications, which apply only to the old replicas, and restarts a round in
     * progress with the new replicas.
     */
    public void onRingChanged() {
        rebuildPairs();
        urgentPairs.clear();
        scheduledPairs.clear();
        droppedHintRepair.onRingChanged();
        shard.trust().onRingChanged();
        if (status.running()) {
            startRound(status.round());
        }
        runPendingRepairs();
    }

    /** The repair state of one partition with one peer. */
    private static final class PairState {
        private final CommonRecords commonRecords;
        private long lastSessionNumber;
        private RepairSession.@Nullable Outcome lastOutcome;
        private RepairSession.@Nullable Result lastVerifiedSession;
        private long verifiedAtMillis;

        /**
         * Copies the previous epoch's status for reporting and ordering, but not its verification.
         */
        PairState(CommonRecords commonRecords, @Nullable PairState previous) {
            this.commonRecords = commonRecords;
            if (previous != null) {
                lastSessionNumber = previous.lastSessionNumber;
                lastOutcome = previous.lastOutcome;
                verifiedAtMillis = previous.verifiedAtMillis;
            }
        }
    }

    /**
     * Rebuilds untrusted trees, records the repairs that an empty start requires, and starts all
     * pending repairs.
     */
    public void start() {
        for (PartitionId partition : partitions) {
            if (shard.placement().isReplica(partition, shard.self())) {
                shard.engine()
                        .readTreeNode(
                                TreeQuery.root(partition, 1),
                                view -> {
                                    if (view != null && !view.trusted()) {
                                        repairContext.treeRebuilder().rebuildPartition(partition);
                                    }
                                });
            }
        }
        shard.trust().onRingChanged();
        retryPendingRepairsPeriodically();
    }

    private void retryPendingRepairsPeriodically() {
        shard.trust().review(this::runPendingRepairs);
        repairContext.corruptRecords().review();

        runPendingRepairs();
        long jitter = shard.environment().random().nextLong(RETRY_NANOS / 4);
        shard.environment().schedule(RETRY_NANOS + jitter, this::retryPendingRepairsPeriodically);
    }

    public void onPeerReachable() {
        runPendingRepairs();
    }

    private void runPendingRepairs() {
        for (PendingRepair pendingRepair : shard.trust().comparisons()) {
            PartitionPeer pair = new PartitionPeer(pendingRepair.partition(), pendingRepair.peer());
            if (pairStates.containsKey(pair) && shard.isResponsive(pair.peer())) {
                urgentPairs.add(pair);
            }
        }
        droppedHintRepair.checkPendingRepairs();
        startSessions();
    }

    /**
     * Whether the partition has been verified with every other replica by sessions that began in
     * the last {@code withinMillis}. Starts the missing sessions with responsive peers.
     */
    public boolean isVerifiedWithAll(PartitionId partition, long withinMillis) {
        return isVerifiedWithAllSince(
                partition, shard.environment().nanos() - withinMillis * NANOS_PER_MILLI);
    }

    boolean isVerifiedWithAllSince(PartitionId partition, long nanos) {
        boolean allVerified = true;
        for (NodeId replica : shard.placement().readReplicas(partition).nodes()) {
            PartitionPeer pair = new PartitionPeer(partition, replica);
            PairState state = pairStates.get(pair);
            if (state == null) {
                continue;
            }
            RepairSession.Result lastVerifiedSession = state.lastVerifiedSession;
            boolean isRecent =
                    lastVerifiedSession != null && lastVerifiedSession.startedAtNanos() - nanos > 0;
            if (!isRecent) {
                allVerified = false;
                if (shard.isResponsive(replica)) {
                    urgentPairs.add(pair);
                }
            }
        }
        startSessions();
        return allVerified;
    }

    Set<PartitionPeer> pairs() {
        return pairStates.keySet();
    }

    /** Starts a session for each of the pairs that has none, if its peer is responsive. */
    public void compareNow(List<PartitionPeer> pairs) {
        pairs.stream()
                .filter(pair -> !runningPairs.contains(pair) && shard.isResponsive(pair.peer()))
                .forEach(urgentPairs::add);
        startSessions();
    }

    /** Starts a round, replacing any round in progress. */
    public void startRound(int round) {
        unfinishedPairs = new TreeSet<>(pairStates.keySet());
        scheduledPairs.clear();
        pairStates.entrySet().stream()
                .sorted(Comparator.comparingLong(entry -> entry.getValue().lastSessionNumber))
                .forEach(entry -> scheduledPairs.add(entry.getKey()));
        publishStatus(new AntiEntropyStatus(round, true, 0, pairStates.size(), 0, 0), 0, 0);
        startSessions();
    }

    private void startSessions() {
        List<PartitionPeer> deferredUrgent = new ArrayList<>();
        List<PartitionPeer> deferred = new ArrayList<>();
        while (runningPairs.size() < MAX_SESSIONS) {
            boolean isUrgent = !urgentPairs.isEmpty();
            PartitionPeer pair = pollNextPair();
            if (pair == null) {
                break;
            }
            if (runningPairs.contains(pair)) {
                (isUrgent ? deferredUrgent : deferred).add(pair);
            } else if (shard.isResponsive(pair.peer())) {
                startSession(pair);
            } else {
                markFinished(pair, RepairSession.Outcome.UNREACHABLE);
            }
        }
        // A pair that is requested while its session is running gets one more session afterwards.
        urgentPairs.addAll(deferredUrgent);
        scheduledPairs.addAll(deferred);
    }

    private @Nullable PartitionPeer pollNextPair() {
        return urgentPairs.isEmpty() ? scheduledPairs.poll() : urgentPairs.removeFirst();
    }

    private PairState stateOf(PartitionPeer pair) {
        PairState state = pairStates.get(pair);
        if (state == null) {
            throw new IllegalArgumentException("partition is not shared with the peer: " + pair);
        }
        return state;
    }

    private void startSession(PartitionPeer pair) {
        runningPairs.add(pair);
        Epoch epoch = shard.epoch();
        PairState state = stateOf(pair);
        state.lastSessionNumber = ++sessionCounter;
        new RepairSession(
                        repairContext,
                        state.commonRecords,
                        onAdmitted -> admitOrEnqueue(pair, onAdmitted),
                        result -> onSessionEnded(pair, epoch, result))
                .start();
    }

    private boolean admitOrEnqueue(PartitionPeer pair, Runnable onAdmitted) {
        boolean isAdmitted =
                pair.equals(admittedByPartition.get(pair.partition())) || tryAdmit(pair);
        if (!isAdmitted) {
            awaitingAdmission.put(pair, onAdmitted);
        }
        return isAdmitted;
    }

    /**
     * Admits one session per partition at a time, so that several peers do not send the same
     * records.
     */
    private boolean tryAdmit(PartitionPeer pair) {
        return admittedByPartition.size() < MAX_ADMITTED_SESSIONS
                && admittedByPartition.putIfAbsent(pair.partition(), pair) == null;
    }

    private void admitWaiting() {
        for (PartitionPeer pair : List.copyOf(awaitingAdmission.keySet())) {
            // An admitted session may end immediately,
            // and admit others before this loop reaches them.
            if (awaitingAdmission.containsKey(pair) && tryAdmit(pair)) {
                awaitingAdmission.remove(pair).run();
            }
        }
    }

    private void onSessionEnded(PartitionPeer pair, Epoch epoch, RepairSession.Result result) {
        runningPairs.remove(pair);
        admittedByPartition.remove(pair.partition(), pair);
        if (!epoch.equals(shard.epoch())) {
            shard.recordEvent(Event.REPAIR_SESSION_FAILED);
        } else if (result.outcome() == RepairSession.Outcome.VERIFIED) {
            long ageMillis = (shard.environment().nanos() - result.startedAtNanos()) / 1_000_000;
            stateOf(pair).lastVerifiedSession = result;
            stateOf(pair).verifiedAtMillis = shard.environment().wallMillis() - ageMillis;
            shard.recordEvent(Event.REPAIR_SESSION_VERIFIED);
            shard.trust().onCompared(pair.partition(), pair.peer(), result.verifiedCommit());
        } else {
            shard.recordEvent(Event.REPAIR_SESSION_FAILED);
        }
        publishStatus(status, result.repairedCount(), result.alreadyEqualCount());
        if (epoch.equals(shard.epoch())) {
            markFinished(pair, result.outcome());
        }
        admitWaiting();
        startSessions();
    }

    private void markFinished(PartitionPeer pair, RepairSession.Outcome outcome) {
        stateOf(pair).lastOutcome = outcome;
        if (unfinishedPairs.remove(pair) && unfinishedPairs.isEmpty()) {
            noteRoundDuringRingChange();
        }
        publishStatus(status, 0, 0);
    }

    /**
     * Notes as of when this shard has all of its peers' tombstones, after a round during a ring
     * change. A shard that gains partitions notes nothing: rounds do not yet compare the records
     * that it fetches, and it would hand them over again if the change were cancelled.
     */
    private void noteRoundDuringRingChange() {
        ReplicaPlacement placement = shard.placement();
        if (!placement.isBuildingNewReplicas() || partitions.stream().anyMatch(placement::gains)) {
            return;
        }
        long nowNanos = shard.environment().nanos();
        long maxAgeNanos = 0;
        for (PairState state : pairStates.values()) {
            if (state.lastVerifiedSession == null) {
                return;
            }
            maxAgeNanos =
                    Math.max(maxAgeNanos, nowNanos - state.lastVerifiedSession.startedAtNanos());
        }
        verifiedBeforeHandoverNanos = nowNanos - maxAgeNanos;
    }

    /**
     * A time during a ring change at which the other replicas had no tombstone that this shard
     * still lacks, or null. Thread-safe.
     */
    public @Nullable Long verifiedBeforeHandoverNanos() {
        return verifiedBeforeHandoverNanos;
    }

    private void publishStatus(AntiEntropyStatus previous, int newRepairs, int newFalseRepairs) {
        status =
                new AntiEntropyStatus(
                        previous.round(),
                        !unfinishedPairs.isEmpty(),
                        previous.exchangesTotal() - unfinishedPairs.size(),
                        previous.exchangesTotal(),
                        previous.keysRepaired() + newRepairs,
                        previous.falseRepairs() + newFalseRepairs);
    }

    /** See {@link ReplicaTrust#onRollbackDetected}. */
    public void onRollbackDetected(Runnable onDurable) {
        shard.trust()
                .onRollbackDetected(() -> {
                    // A shard that waits for a migration begins its repairs when it starts.
                    if (!shard.rings().metadata().needsMigration()) {
                        shard.trust().review(this::runPendingRepairs);
                    }
                    onDurable.run();
                });
    }

    /** The progress of the latest round. Thread-safe. */
    public AntiEntropyStatus status() {
        return status;
    }

    /** Returns the status of each pair, ordered by partition and peer. */
    public List<PeerRepairStatus> peerStatuses() {
        List<PeerRepairStatus> statuses = new ArrayList<>(pairStates.size());
        pairStates.forEach((pair, state) -> {
            RepairSession.Outcome outcome = state.lastOutcome;
            statuses.add(
                    new PeerRepairStatus(
                            pair.partition(),
                            pair.peer(),
                            state.verifiedAtMillis,
                            outcome == null ? "" : outcome.apiName()));
        });
        return statuses;
    }

    /** Returns the result of the last session that verified the pair, or null if none has. */
    public RepairSession.@Nullable Result lastVerifiedSession(PartitionPeer pair) {
        return stateOf(pair).lastVerifiedSession;
    }
}

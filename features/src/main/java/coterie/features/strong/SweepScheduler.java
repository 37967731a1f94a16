package coterie.features.strong;

import coterie.cluster.environment.Backoff;
import coterie.cluster.environment.JobQueue;
import coterie.cluster.register.PartitionState;
import coterie.cluster.register.PartitionState.ReplicaRole;
import coterie.cluster.shard.PageWindow;
import coterie.cluster.shard.ShardContext;
import coterie.features.strong.lock.LockRemover;
import coterie.features.strong.replica.RegisterTrees;
import coterie.features.strong.replica.StrongPlacement;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Schedules sweeps, which are repair passes over strong keys. A partition is swept after a start or
 * a ring change, in the anti-entropy round after a change, and at the request of {@link
 * StaleReplicas}. Only the daily sweep, which detects corruption and finds unused locks, reads all
 * registers.
 */
final class SweepScheduler {

    /** How long the other replicas are given to start, or to reach a new epoch. */
    static final long START_DELAY_NANOS = 5_000_000_000L;

    /**
     * How often a failed repair is retried with backoff, before it is left to the regular rounds.
     */
    private static final int MAX_RETRIES = 6;

    private static final Backoff RETRY_BACKOFF = new Backoff(START_DELAY_NANOS / 2, Long.MAX_VALUE);

    private static final long SCRUB_INTERVAL_NANOS = 86_400_000_000_000L;

    /**
     * Limits the keys that a shard tracks: 16 MiB of hashes, and at most about 32 MiB of full keys.
     */
    private static final int MAX_HASHES = 1 << 21;

    /** Leaves room for unfinished keys, and for the changes during an early sweep. */
    private static final int SWEEPS_PER_CAPACITY = 4;

    private final ShardContext shard;
    private final StrongPartitions partitions;
    private final RegisterRepair repair;
    private final Map<PartitionId, SweepScope> dirtyScopes = new LinkedHashMap<>();

    /** A partition has one sweep at a time. Those of all partitions take turns in the window. */
    private final Map<PartitionId, JobQueue<PartitionId, Sweep.@Nullable Result>> queues =
            new TreeMap<>();

    private final PageWindow window;
    private final RegisterTrees trees;
    private final LockRemover lockRemover;
    private final WaitingTombstones waitingTombstones;
    private final StaleReplicas staleReplicas;
    private final Set<PartitionId> readySinceStart = new TreeSet<>();
    private final Set<PartitionId> toSalvage = new TreeSet<>();
    private final Map<PartitionId, Integer> unrepairedCounts = new TreeMap<>();
    private final Map<PartitionId, Integer> failureCounts = new TreeMap<>();
    private final Map<PartitionId, Long> nextSweepMillis = new TreeMap<>();
    private final List<PartitionId> partitionIds;
    private int trackedKeyCount;
    private int keysSinceSweep;
    private boolean isRoundScheduled;
    private boolean isScrubScheduled;
    private volatile int unrepairedKeyCount;

    SweepScheduler(
            ShardContext shard,
            List<PartitionId> partitionIds,
            StrongPartitions partitions,
            RegisterRepair repair) {
        this.shard = shard;
        this.partitionIds = partitionIds;
        this.partitions = partitions;
        this.repair = repair;
        this.staleReplicas = new StaleReplicas(shard, this::sweepForStaleReplica);
        this.window = PageWindow.forRoundTrips(shard);
        this.trees = new RegisterTrees(shard, this::onTreesRebuilt);
        this.lockRemover =
                new LockRemover(
                        shard.environment()::nanos,
                        (request, listener) ->
                                shard.executeTransactionStep(
                                        request,
                                        outcome ->
                                                shard.mailbox()
                                                        .post(() -> listener.accept(outcome))));
        this.waitingTombstones = new WaitingTombstones(shard);
    }

    RegisterTrees trees() {
        return trees;
    }

    private void onTreesRebuilt(PartitionId partition) {
        if (dirtyScopes.containsKey(partition)) {
            sweepForStaleReplica(partition);
        }
    }

    StaleReplicas staleReplicas() {
        return staleReplicas;
    }

    WaitingTombstones waitingTombstones() {
        return waitingTombstones;
    }

    private void enqueue(PartitionId partition) {
        queue(partition).add(partition);
    }

    private boolean isRunning(PartitionId partition) {
        return !queue(partition).running().isEmpty();
    }

    private JobQueue<PartitionId, Sweep.@Nullable Result> queue(PartitionId partition) {
        return queues.computeIfAbsent(
                partition,
                _ -> new JobQueue<>(shard.environment(), 1, this::sweep, this::onSweepFinished));
    }

    /** Salvage gets only one sweep, which must leave all replicas the time to reach the epoch. */
    private void sweepForStaleReplica(PartitionId partition) {
        if (!isRunning(partition) && !toSalvage.contains(partition)) {
            enqueue(partition);
        }
    }

    /** A restart loses the record of missed votes, and so does a proposer that leaves. */
    void onPartitionReady(PartitionId partition) {
        trees.rebuildIfNeeded(partition);
        markDirty(partition);
        if (readySinceStart.add(partition) || StrongPlacement.isRingSettled(shard)) {
            staleReplicas.addAllPeers(partition);
        }
        scheduleRound();
    }

    /** The member may have missed votes, even for its own proposals if it has crashed. */
    void onMemberReachable(NodeId member) {
        for (PartitionId partition : partitionIds) {
            if (dirtyScopes.containsKey(partition) || isRunning(partition)) {
                staleReplicas.add(partition, member);
                staleReplicas.setCatchingUp(
                        partition,
                        member,
                        isRunning(partition) || scope(partition).hasMissedKeys());
            }
        }
        staleReplicas.resetBackoff();
        scheduleRound();
    }

    private void markDirty(PartitionId partition) {
        scope(partition).widenTo(SweepScope.Extent.UNSETTLED);
    }

    /** While a peer misses votes, knowing their keys saves comparing a whole leaf for each. */
    void onRegisterChanged(PartitionId partition, Key key, boolean isSettled) {
        SweepScope scope = scope(partition);
        if (staleReplicas.mayMissVotes(partition)) {
            scope.setHasMissedKeys();
            markDirty(partition, key);
        } else if (!isSettled) {
            markDirty(partition, key);
        }
    }

    void markDirty(PartitionId partition, Key key) {
        if (track(partition, key)
                && ++keysSinceSweep >= sharedKeyCapacity() / SWEEPS_PER_CAPACITY) {
            keysSinceSweep = 0;
            shard.environment().schedule(0, this::sweepTrackedKeys);
        }
    }

    private boolean track(PartitionId partition, Key key) {
        boolean isAdded = scope(partition).add(key, trackedKeyCount < sharedKeyCapacity());
        if (isAdded) {
            trackedKeyCount++;
        }
        return isAdded;
    }

    /** One partition may use all of it, because a collection's changes are all in one. */
    private int sharedKeyCapacity() {
        return shard.scaleToShardMemory(MAX_HASHES) / SweepScope.KEY_TO_HASH_SIZE_RATIO;
    }

    /** Frees capacity before the next round, which would otherwise sweep entire collections. */
    private void sweepTrackedKeys() {
        dirtyScopes.entrySet().stream()
                .filter(entry -> entry.getValue().keyCount() > 0 && entry.getValue().isExact())
                .map(Map.Entry::getKey)
                .toList()
                .forEach(this::enqueue);
    }

    private SweepScope scope(PartitionId partition) {
        return dirtyScopes.computeIfAbsent(
                partition,
                _ -> new SweepScope(shard.scaleToShardMemory(MAX_HASHES) / partitionIds.size()));
    }

    /** An accepted data loss covers only the corruption that the next sweep finds. */
    void onRingChanged() {
        // Resets the counts. No sweep updates them during a ring change, so they would wrongly
        // suggest permanent data loss.
        unrepairedCounts.clear();
        failureCounts.clear();
        staleReplicas.resetBackoff();
        unrepairedKeyCount = 0;
        toSalvage.clear();
        if (StrongPlacement.isLossAccepted(shard)) {
            toSalvage.addAll(partitionIds);
        }
    }

    /**
     * Starts a round after a short random delay. The first scheduled round also starts the daily
     * scrub timer.
     */
    void scheduleRound() {
        if (isRoundScheduled || dirtyScopes.isEmpty()) {
            return;
        }
        isRoundScheduled = true;
        long jitterNanos = shard.environment().random().nextLong(START_DELAY_NANOS);
        shard.environment()
                .schedule(
                        START_DELAY_NANOS + jitterNanos,
                        () -> {
                            isRoundScheduled = false;
                            startRound();
                        });
        if (!isScrubScheduled) {
            isScrubScheduled = true;
            shard.environment().schedule(SCRUB_INTERVAL_NANOS, this::scrub);
        }
    }

    private void scrub() {
        shard.environment().schedule(SCRUB_INTERVAL_NANOS, this::scrub);
        partitionIds.forEach(partition -> scope(partition).widenTo(SweepScope.Extent.ALL));
        startRound();
    }

    void startRound() {
        keysSinceSweep = 0;
        long nowMillis = shard.environment().wallMillis();
        nextSweepMillis.forEach((partition, millis) -> {
            if (millis <= nowMillis) {
                waitingTombstones.add(partition, 0, millis);
                markDirty(partition);
            }
        });
        List.copyOf(dirtyScopes.keySet()).forEach(this::enqueue);
    }

    /** Reports null if the partition cannot be swept now. */
    private void sweep(PartitionId partition, Consumer<Sweep.@Nullable Result> listener) {
        PartitionState state = partitions.state(partition);
        if (state != null
                && (state.isComplete() || state.role() == ReplicaRole.NONE)
                && StrongPlacement.isRingSettled(shard)) {
            SweepScope scope = scope(partition);
            trackedKeyCount -= scope.keyCount();
            dirtyScopes.remove(partition);
            partitions.checkPartitionRow(partition);
            boolean isLossAccepted = toSalvage.remove(partition);
            Sweep sweep =
                    new Sweep(
                            shard,
                            repair,
                            lockRemover,
                            window,
                            trees,
                            partition,
                            state,
                            isLossAccepted,
                            new SweepListener(partition, scope, listener));
            waitingTombstones.onSweepStarted(partition);
            staleReplicas.onSweepStarted(partition);
            if (isLossAccepted) {
                scope.widenTo(SweepScope.Extent.ALL);
            }
            if (scope.extent() != SweepScope.Extent.TRACKED) {
                nextSweepMillis.remove(partition);
            }
            sweep.start(scope);
        } else {
            listener.accept(null);
        }
    }

    private final class SweepListener implements Sweep.Listener {

        private final PartitionId partition;
        private final SweepScope swept;
        private final Consumer<Sweep.@Nullable Result> onResult;

        SweepListener(
                PartitionId partition,
                SweepScope swept,
                Consumer<Sweep.@Nullable Result> onResult) {
            this.swept = swept;
            this.partition = partition;
            this.onResult = onResult;
        }

        @Override
        public void onUnfinishedKey(Key key) {
            boolean _ = track(partition, key);
        }

        @Override
        public void onUnconfirmedPeer(NodeId peer) {
            staleReplicas.add(partition, peer);
        }

        @Override
        public void onMissedKey(Key key) {
            scope(partition).setHasMissedKeys();
            onUnfinishedKey(key);
        }

        @Override
        public void onMissedKeysCompared(NodeId peer) {
            staleReplicas.setCatchingUp(partition, peer, false);
        }

        @Override
        public void onNotCompared(NodeId peer) {
            staleReplicas.onNotCompared(partition, peer);
            var _ = scope(partition);
        }

        @Override
        public void onCompared() {
            staleReplicas.onCompared(partition);
        }

        @Override
        public void onNotSearched() {
            markDirty(partition);
        }

        @Override
        public void onWaitingTombstone(long dueMillis) {
            waitingTombstones.add(partition, 1, dueMillis);
        }

        @Override
        public void onFinished(Sweep.Result result) {
            if (!result.isComplete()) {
                markDirty(partition);
                scope(partition).addHashesAndExtentOf(swept);
                swept.keys().forEach(this::onUnfinishedKey);
            }
            waitingTombstones.onSweepEnded(partition, result.isComplete());
            onResult.accept(result);
        }
    }

    private void onSweepFinished(PartitionId partition, Sweep.@Nullable Result result) {
        if (result == null) {
            return;
        }
        nextSweepMillis.merge(partition, result.nextSweepMillis(), Math::min);
        trees.rebuildIfNeeded(partition);
        if (result.unrepairedKeyCount() == 0) {
            failureCounts.remove(partition);
        } else {
            retryLater(partition);
        }
        unrepairedCounts.put(partition, result.unrepairedKeyCount());
        unrepairedCounts.remove(partition, 0);
        unrepairedKeyCount = unrepairedCounts.values().stream().mapToInt(Integer::intValue).sum();
    }

    private void retryLater(PartitionId partition) {
        int failureCount = failureCounts.merge(partition, 1, Integer::sum);
        if (failureCount <= MAX_RETRIES) {
            shard.environment()
                    .schedule(
                            RETRY_BACKOFF.maxDelayNanos(failureCount - 1),
                            () -> enqueue(partition));
        }
    }

    /** The number of keys that the latest sweeps could not repair. Thread-safe. */
    int unrepairedKeyCount() {
        return unrepairedKeyCount;
    }
}

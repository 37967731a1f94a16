package coterie.features.strong;

import coterie.cluster.api.StrongOutcome;
import coterie.cluster.environment.Event;
import coterie.cluster.environment.TaskGroup;
import coterie.cluster.register.Ballot;
import coterie.cluster.register.PartitionState;
import coterie.cluster.register.PartitionState.ReplicaRole;
import coterie.cluster.register.Register;
import coterie.cluster.register.RegisterState;
import coterie.cluster.shard.PageWindow;
import coterie.cluster.shard.PeerCall;
import coterie.cluster.shard.ShardContext;
import coterie.features.strong.SweepScope.Extent;
import coterie.features.strong.lock.LockRemover;
import coterie.features.strong.register.AcceptorRequest;
import coterie.features.strong.register.RegisterReply;
import coterie.features.strong.register.RegisterRequest;
import coterie.features.strong.replica.RegisterTrees;
import coterie.features.strong.replica.StoredAcceptors;
import coterie.features.strong.replica.StoredPartition;
import coterie.features.strong.replica.StoredRegister;
import coterie.features.strong.replica.StrongPlacement;
import coterie.features.strong.transaction.TransactionCleanup;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.RegisterRowUpdate;
import coterie.storage.RegisterUpdateListener;
import coterie.storage.row.RegisterRows;
import coterie.storage.scan.RegisterRowScan;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One repair pass over some or all of this node's registers of a partition, within the background
 * budget. It repairs registers that are corrupt here or stale elsewhere, and removes those that are
 * no longer needed.
 */
final class Sweep {

    /**
     * The maximum number of sweeps per feed retention period that expiring tombstones can trigger.
     */
    private static final int SWEEPS_PER_RETENTION = 8;

    private final ShardContext shard;
    private final RegisterRepair repair;
    private final LockRemover lockRemover;
    private final SweepReader reader;
    private final PartitionId partition;
    private final PartitionState state;
    private final boolean isLossAccepted;
    private final Listener listener;
    private final Set<Key> corruptKeys = new HashSet<>();
    private final Set<NodeId> unconfirmedPeers = new HashSet<>();

    /** From then on, registers need neither be compared when examined, nor be remembered. */
    private boolean isCoveredByTrees;

    private long nextSweepMillis = Long.MAX_VALUE;
    private int unrepairedKeyCount;

    /** Receives what a sweep leaves for later. */
    interface Listener {

        /** The next sweep has to examine the key again. */
        void onUnfinishedKey(Key key);

        /** The peer may still lack an examined register. */
        void onUnconfirmedPeer(NodeId peer);

        /** The next sweep has to compare the key again. */
        void onMissedKey(Key key);

        void onMissedKeysCompared(NodeId peer);

        /**
         * The Merkle trees cannot be compared now, so a later sweep has to compare with the peer.
         */
        void onNotCompared(NodeId peer);

        /**
         * The peers that have not been reported lack nothing that this replica had at the start.
         */
        void onCompared();

        /** The next sweep has to search for unsettled registers. */
        void onNotSearched();

        /** A tombstone remains, which is or was due at that time. */
        void onWaitingTombstone(long dueMillis);

        void onFinished(Result result);
    }

    /**
     * The result of a sweep.
     *
     * @param isComplete false if the epoch changed during the sweep
     * @param unrepairedKeyCount how many keys could not be repaired
     * @param nextSweepMillis when to sweep again for tombstones that a feed retains, by the wall
     *     clock
     */
    record Result(boolean isComplete, int unrepairedKeyCount, long nextSweepMillis) {}

    /**
     * @param state the partition's state in the shard's epoch; it must be complete, unless this
     *     node is not a replica
     * @param isLossAccepted whether an operator has accepted the loss of registers that cannot be
     *     repaired
     */
    Sweep(
            ShardContext shard,
            RegisterRepair repair,
            LockRemover lockRemover,
            PageWindow window,
            RegisterTrees trees,
            PartitionId partition,
            PartitionState state,
            boolean isLossAccepted,
            Listener listener) {
        this.shard = shard;
        this.repair = repair;
        this.lockRemover = lockRemover;
        this.reader = new SweepReader(shard, window, trees, partition, this::isEpochCurrent);
        this.partition = partition;
        this.state = state;
        this.isLossAccepted = isLossAccepted;
        this.listener = listener;
    }

    /** A node that is not a replica has no trees to compare, and only removes its registers. */
    void start(SweepScope scope) {
        Runnable finish = () -> listener.onFinished(result());
        if (state.role() != ReplicaRole.NONE && scope.extent() != Extent.ALL) {
            Runnable afterMissedKeys = () -> compareTrees(() -> maintain(scope, finish));
            if (scope.hasMissedKeys()) {
                reader.readTracked(
                        scope,
                        (entries, tasks) -> compare(entries, peers(), tasks),
                        afterMissedKeys);
            } else {
                afterMissedKeys.run();
            }
        } else if (scope.extent() == Extent.TRACKED) {
            reader.readTracked(scope, this::examine, () -> confirmPeers(finish));
        } else {
            reader.readAll(this::examine, () -> confirmPeers(finish));
        }
    }

    private List<NodeId> peers() {
        return StrongPlacement.acceptorSet(shard, partition).members().stream()
                .filter(member -> !member.equals(shard.self()))
                .toList();
    }

    /** Follows the missed keys, because a difference costs a whole leaf here. */
    private void compareTrees(Runnable next) {
        isCoveredByTrees = true;
        TaskGroup comparisons = new TaskGroup(() -> confirmPeers(next));
        for (NodeId peer : peers()) {
            if (!unconfirmedPeers.contains(peer)) {
                listener.onMissedKeysCompared(peer);
                compareTrees(peer, comparisons.add());
            }
        }
        comparisons.close();
    }

    private void compareTrees(NodeId peer, Runnable onDone) {
        reader.readFound(
                peer,
                () -> !unconfirmedPeers.contains(peer),
                (entries, tasks) -> compare(entries, List.of(peer), tasks),
                outcome -> {
                    switch (outcome) {
                        case COMPLETE -> {}
                        case NOT_COMPARABLE -> listener.onNotCompared(peer);
                        case FAILED -> listener.onUnconfirmedPeer(peer);
                    }
                    onDone.run();
                });
    }

    private void confirmPeers(Runnable next) {
        if (isEpochCurrent()) {
            listener.onCompared();
        }
        next.run();
    }

    /** Comes last, so that no peer's confirmation waits for it. */
    private void maintain(SweepScope scope, Runnable onDone) {
        if (scope.extent() == Extent.TRACKED) {
            reader.readTracked(scope, this::examine, onDone);
            return;
        }
        reader.readFound(
                null,
                () -> true,
                this::examine,
                outcome -> {
                    if (outcome == RegisterSearch.Outcome.COMPLETE) {
                        // A tree still has the digest that a register had before it became corrupt.
                        reader.readTracked(
                                scope,
                                (entries, tasks) -> compare(entries, List.of(), tasks),
                                onDone);
                    } else {
                        listener.onNotSearched();
                        reader.readTracked(scope, this::examine, onDone);
                    }
                });
    }

    private void compare(List<RegisterRowScan.Entry> entries, List<NodeId> peers, TaskGroup tasks) {
        List<RegisterRowScan.Entry> unusable = new ArrayList<>();
        SortedMap<Key, Ballot> ballots = new TreeMap<>();
        for (RegisterRowScan.Entry entry : entries) {
            StoredRegister stored = StoredRegister.decodeIfIntact(entry.row(), state);
            if (stored == null || !stored.isCurrentIn(state)) {
                unusable.add(entry);
            } else if (!stored.register().ballot().equals(Ballot.NONE)) {
                ballots.put(entry.key(), stored.register().ballot());
            }
        }
        examine(unusable, tasks);
        peers.forEach(peer -> compareBallots(peer, ballots, tasks));
    }

    private boolean isEpochCurrent() {
        return state.epoch() == shard.epoch().value();
    }

    private void examine(List<RegisterRowScan.Entry> entries, TaskGroup tasks) {
        List<Key> obsoleteKeys = new ArrayList<>();
        SortedMap<Key, Ballot> ballots = new TreeMap<>();
        for (RegisterRowScan.Entry entry : entries) {
            StoredRegister stored = StoredRegister.decodeIfIntact(entry.row(), state);
            if (state.role() == ReplicaRole.NONE
                    || (stored != null && !stored.isCurrentIn(state))) {
                obsoleteKeys.add(entry.key());
            } else if (stored != null) {
                examine(entry.key(), stored, obsoleteKeys, ballots, tasks);
                removeIfUnusedLock(entry.key(), stored.register().state(), tasks);
            } else if (corruptKeys.add(entry.key())) { // a sweep's reads can overlap
                shard.recordEvent(Event.SCRUB_FOUND_CORRUPTION);
                repair.checkForLoss(entry.key());
                repair(entry.key(), isLossAccepted, null, tasks);
            }
        }
        remove(obsoleteKeys, tasks);
        if (!isCoveredByTrees) {
            peers().forEach(peer -> compareBallots(peer, ballots, tasks));
        }
    }

    private void examine(
            Key key,
            StoredRegister stored,
            List<Key> obsoleteKeys,
            SortedMap<Key, Ballot> ballots,
            TaskGroup tasks) {
        Register register = stored.register();
        boolean isTombstone = register.state().isPurgeable();
        boolean isUnfinished = TransactionCleanup.isUnfinished(key, register.state());
        long remainingRetentionMillis =
                isTombstone ? stored.remainingRetentionMillis(shard, key) : 0;
        boolean isPurgeable = isTombstone && remainingRetentionMillis == 0;
        if (isPurgeable || isUnfinished) {
            listener.onUnfinishedKey(key);
        }
        if (remainingRetentionMillis > 0) {
            long pauseMillis =
                    Math.max(
                            remainingRetentionMillis,
                            shard.feedRetentionMillis(key) / SWEEPS_PER_RETENTION);
            nextSweepMillis =
                    Math.min(nextSweepMillis, shard.environment().wallMillis() + pauseMillis);
        }
        if (isUnfinished && stored.ageMillis(shard) >= TransactionCleanup.ABANDONED_AFTER_MILLIS) {
            long _ = shard.budget().spendOnWrite(0);
            repair.cleanUpTransaction(key, register.state(), tasks.add());
        }
        if (register.ballot().equals(Ballot.NONE)) {
            if (stored.isOldEnoughToPurge(shard)) {
                obsoleteKeys.add(key);
            }
        } else if (isTombstone && !register.voted()) {
            repair(key, false, null, tasks);
        } else {
            // The peers receive this ballot comparison before they purge the tombstone, because a
            // purge needs an extra round trip. They therefore do not report the key as missing.
            ballots.put(key, register.ballot());
            if (isPurgeable) {
                purgeIfPossible(key, stored, tasks);
            }
        }
    }

    private void removeIfUnusedLock(Key key, RegisterState register, TaskGroup tasks) {
        if (StrongOutcome.of(register) instanceof StrongOutcome.Found found
                && lockRemover.isDue(key, found.version())) {
            long _ = shard.budget().spendOnWrite(0);
            lockRemover.remove(key, found.version(), found.content(), tasks.add());
        }
    }

    private void purgeIfPossible(Key key, StoredRegister stored, TaskGroup tasks) {
        Register register = stored.register();
        long dueMillis =
                stored.storedMillis()
                        + StoredRegister.retentionMillis(shard, key, register.state());
        if (!stored.isOldEnoughToPurge(shard) || !areAllReplicasResponsive()) {
            listener.onWaitingTombstone(dueMillis);
            return;
        }
        // Every request with an id leaves a stored result. These would pile up if the budget
        // throttled their purge.
        if (!stored.holdsRequestResult()) {
            long _ = shard.budget().spendOnWrite(0);
        }
        Runnable onDone = tasks.add();
        repair.purgeTombstone(
                key,
                register.ballot(),
                isPurged -> {
                    if (!isPurged) {
                        listener.onWaitingTombstone(dueMillis);
                    }
                    onDone.run();
                });
    }

    private boolean areAllReplicasResponsive() {
        return StrongPlacement.acceptorSet(shard, partition).members().stream()
                .allMatch(replica -> replica.equals(shard.self()) || shard.isResponsive(replica));
    }

    private void repair(
            Key key, boolean shouldSalvage, @Nullable NodeId stalePeer, TaskGroup tasks) {
        Runnable onDone = tasks.add();
        long _ = shard.budget().spendOnWrite(0);
        Consumer<RegisterRepair.Outcome> onRepairResult =
                outcome -> {
                    if (stalePeer != null && outcome != RegisterRepair.Outcome.COMPLETE) {
                        listener.onUnconfirmedPeer(stalePeer);
                    }
                    if (outcome == RegisterRepair.Outcome.FAILED) {
                        unrepairedKeyCount++;
                        listener.onUnfinishedKey(key);
                    }
                    onDone.run();
                };
        if (shouldSalvage) {
            repair.salvage(key, onRepairResult);
        } else {
            repair.repair(key, onRepairResult);
        }
    }

    private void compareBallots(NodeId peer, SortedMap<Key, Ballot> ballots, TaskGroup tasks) {
        if (!ballots.isEmpty()) {
            Runnable onDone = tasks.add();
            Consumer<RegisterReply.@Nullable StaleKeys> onReply =
                    reply -> {
                        onCompareReply(peer, ballots.keySet(), reply, tasks);
                        onDone.run();
                    };
            new PeerCall(shard, peer, Proposers.CALL_TIMEOUT_NANOS)
                    .onlyIfResponsive()
                    .send(
                            id ->
                                    new RegisterRequest.Compare(
                                            id, shard.epoch(), partition, ballots),
                            reply -> onReply.accept(reply),
                            _ -> onReply.accept(null));
        }
    }

    private void onCompareReply(
            NodeId peer,
            Set<Key> sentKeys,
            RegisterReply.@Nullable StaleKeys reply,
            TaskGroup tasks) {
        if (reply != null && (reply.keys().isEmpty() || repair.canRepair(peer))) {
            for (Key key : reply.keys()) {
                if (sentKeys.contains(key)) {
                    compareAgain(key);
                    repair(key, false, peer, tasks);
                }
            }
        } else {
            sentKeys.forEach(this::compareAgain);
            unconfirmedPeers.add(peer);
            listener.onUnconfirmedPeer(peer);
        }
    }

    private void compareAgain(Key key) {
        if (!isCoveredByTrees) {
            listener.onMissedKey(key);
        }
    }

    private void remove(List<Key> keys, TaskGroup tasks) {
        if (keys.isEmpty()) {
            return;
        }
        Runnable onDone = tasks.add();
        StoredAcceptors acceptors = StoredAcceptors.forCurrentEpoch(shard);
        Consumer<Boolean> onRemoveResult =
                isRemoved -> {
                    if (!isRemoved) {
                        keys.forEach(listener::onUnfinishedKey);
                    }
                    onDone.run();
                };
        shard.engine()
                .updateRegisters(
                        partition,
                        RegisterRowUpdate.of(rows -> remove(acceptors, rows, keys)).removing(keys),
                        RegisterUpdateListener.of(
                                onRemoveResult, () -> onRemoveResult.accept(false)));
    }

    /**
     * Checks each key again inside the commit, because it may have received a vote since the scan.
     */
    private static boolean remove(StoredAcceptors acceptors, RegisterRows rows, List<Key> keys) {
        StoredPartition storedPartition = StoredPartition.decode(rows.partitionRow());
        PartitionState currentState = storedPartition == null ? null : storedPartition.state();
        if (currentState == null || currentState.epoch() != acceptors.epoch()) {
            return false;
        }
        for (Key key : keys) {
            StoredRegister stored = StoredRegister.decode(rows.get(key));
            if (currentState.role() == ReplicaRole.NONE
                    || (stored != null && !stored.isCurrentIn(currentState))) {
                rows.remove(key);
            } else {
                AcceptorRequest dropPromise = new AcceptorRequest.PurgeTombstone(Ballot.NONE);
                var _ =
                        acceptors.update(
                                rows, key, acceptor -> Optional.of(acceptor.handle(dropPromise)));
            }
        }
        return true;
    }

    /** Discards the findings if the epoch has changed, because they may no longer hold. */
    private Result result() {
        return isEpochCurrent()
                ? new Result(true, unrepairedKeyCount, nextSweepMillis)
                : new Result(false, 0, Long.MAX_VALUE);
    }
}

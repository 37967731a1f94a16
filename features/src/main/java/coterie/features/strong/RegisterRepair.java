package coterie.features.strong;

import coterie.cluster.environment.Event;
import coterie.cluster.register.Ballot;
import coterie.cluster.register.RegisterOperation;
import coterie.cluster.register.RegisterState;
import coterie.cluster.shard.CorruptKeys;
import coterie.cluster.shard.ShardContext;
import coterie.cluster.status.Health;
import coterie.features.strong.register.Acceptor;
import coterie.features.strong.register.AcceptorReply;
import coterie.features.strong.register.AcceptorRequest;
import coterie.features.strong.register.AcceptorSet;
import coterie.features.strong.replica.StoredAcceptors;
import coterie.features.strong.replica.StrongPlacement;
import coterie.features.strong.replica.StrongReplica;
import coterie.features.strong.transaction.TransactionCleanup;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.RegisterRowUpdate;
import coterie.storage.RegisterUpdateListener;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Repairs and purges individual registers. A repair is a Paxos round that changes nothing. Every
 * replica that votes in it is then up to date, whether it was stale, corrupt or had only a copy.
 */
final class RegisterRepair {

    /**
     * The limit on concurrent repairs triggered by requests. A later sweep finds the keys that were
     * skipped.
     */
    private static final int MAX_CONCURRENT_KEYS = 16;

    /**
     * Several rounds may be needed: a corrupt replica rejects the first round, and its rejection
     * reports the ballot that the next round must exceed.
     */
    private static final int MAX_ROUNDS = 4;

    /** The shortest wait for the remaining replicas' votes after a majority has voted. */
    private static final long LATE_VOTE_WAIT_NANOS = 50_000_000L;

    private final ShardContext shard;
    private final StrongReplica replica;
    private final Proposers proposers;
    private final TransactionCleanup cleanup;
    private final Set<Key> inProgress = new HashSet<>();
    private final CorruptKeys lost;

    /** Which replicas have voted for the newest state after a repair. */
    enum Outcome {
        /** All. */
        COMPLETE,
        /** All that responded. */
        PARTIAL,
        FAILED
    }

    RegisterRepair(
            ShardContext shard,
            StrongReplica replica,
            Proposers proposers,
            TransactionCleanup cleanup) {
        this.cleanup = cleanup;
        this.shard = shard;
        this.replica = replica;
        this.proposers = proposers;
        this.lost = new CorruptKeys(shard.environment(), this::checkForLoss);
    }

    /** Schedules a repair within the background budget, unless too many repairs are in progress. */
    void schedule(Key key) {
        if (inProgress.size() < MAX_CONCURRENT_KEYS && inProgress.add(key)) {
            shard.environment()
                    .schedule(
                            shard.budget().spendOnWrite(0),
                            () -> repair(key, _ -> inProgress.remove(key)));
        }
    }

    /** Repairs the key now. */
    void repair(Key key, Consumer<Outcome> onDone) {
        readReplicas(
                key,
                AcceptorRequest.Read.WITHOUT_VALUE,
                replies -> {
                    Ballot newest =
                            newest(replies)
                                    .map(AcceptorReply.CurrentState::ballot)
                                    .orElse(Ballot.NONE);
                    // On slow disks, a missing vote is probably still being synced. A round would
                    // interrupt the key's proposer, and the two could compete until a client times
                    // out.
                    if (lateVoteWaitNanos() > LATE_VOTE_WAIT_NANOS && !haveVoted(replies, newest)) {
                        recheckLater(key, newest, 0, onDone);
                    } else {
                        repairUntilConsistent(key, newest, replies, 0, onDone);
                    }
                });
    }

    private long lateVoteWaitNanos() {
        return Math.max(LATE_VOTE_WAIT_NANOS, shard.peers().writeLatencyNanos());
    }

    private static boolean haveVoted(List<AcceptorReply.CurrentState> replies, Ballot newest) {
        return !replies.isEmpty()
                && replies.stream()
                        .allMatch(reply -> reply.voted() && !newest.isAbove(reply.ballot()));
    }

    private void recheckLater(Key key, Ballot newest, int rounds, Consumer<Outcome> onDone) {
        Runnable recheck =
                () ->
                        readReplicas(
                                key,
                                AcceptorRequest.Read.WITHOUT_VALUE,
                                replies ->
                                        repairUntilConsistent(
                                                key, newest, replies, rounds, onDone));
        shard.environment().schedule(lateVoteWaitNanos(), recheck);
    }

    /** A full disk responds, but would reject the vote of every round. */
    boolean canRepair(NodeId replica) {
        return (replica.equals(shard.self()) || shard.isResponsive(replica))
                && shard.healthOf(replica) != Health.DISK_FULL;
    }

    private void repairUntilConsistent(
            Key key,
            Ballot newest,
            List<AcceptorReply.CurrentState> replies,
            int rounds,
            Consumer<Outcome> onDone) {
        boolean isConsistent = haveVoted(replies, newest);
        boolean hasCompleteMajority =
                replies.stream().filter(AcceptorReply.CurrentState::isComplete).count()
                        >= StrongPlacement.acceptorSet(shard, key).majority();
        if (isConsistent && rounds > 0) {
            shard.recordEvent(Event.STRONG_KEY_REPAIRED);
        }
        if (isConsistent) {
            int replicaCount = StrongPlacement.acceptorSet(shard, key).members().size();
            onDone.accept(replies.size() == replicaCount ? Outcome.COMPLETE : Outcome.PARTIAL);
            return;
        }
        if (!hasCompleteMajority || rounds == MAX_ROUNDS) {
            onDone.accept(Outcome.FAILED);
            return;
        }
        proposers.propose(
                key,
                new RegisterOperation.Rewrite(UnaryOperator.identity()),
                Proposers.BACKGROUND_TIMEOUT_NANOS,
                (_, _) -> recheckLater(key, newest, rounds + 1, onDone));
    }

    /**
     * Restores this node's corrupt register from the newest state on any replica, after an operator
     * has accepted the data loss. Runs a normal repair instead if a replica does not respond or a
     * majority is intact.
     */
    void salvage(Key key, Consumer<Outcome> onDone) {
        StoredAcceptors acceptors = StoredAcceptors.forCurrentEpoch(shard);
        AcceptorSet acceptorSet = StrongPlacement.acceptorSet(shard, key);
        readReplicas(
                key,
                AcceptorRequest.Read.READ,
                replies -> {
                    long completeReplicas =
                            replies.stream().filter(AcceptorReply.CurrentState::isComplete).count();
                    if (replies.size() < acceptorSet.members().size()
                            || completeReplicas >= acceptorSet.majority()) {
                        repair(key, onDone);
                        return;
                    }
                    AcceptorReply.CurrentState newest = newest(replies).orElseThrow();
                    Function<Acceptor, Optional<Boolean>> step =
                            acceptor -> {
                                acceptor.salvage(
                                        new AcceptorRequest.Copy(newest.ballot(), newest.state()));
                                return Optional.of(true);
                            };
                    shard.engine()
                            .updateRegisters(
                                    shard.rings().partitionOf(key),
                                    RegisterRowUpdate.of(
                                            newest.state().valueBytes(),
                                            false,
                                            rows -> acceptors.update(rows, key, step).isPresent()),
                                    RegisterUpdateListener.of(
                                            isStored ->
                                                    onDone.accept(
                                                            isStored
                                                                    ? Outcome.PARTIAL
                                                                    : Outcome.FAILED),
                                            () -> onDone.accept(Outcome.FAILED)));
                });
    }

    private static Optional<AcceptorReply.CurrentState> newest(
            List<AcceptorReply.CurrentState> replies) {
        return replies.stream().max(Comparator.comparing(AcceptorReply.CurrentState::ballot));
    }

    private void readReplicas(
            Key key, AcceptorRequest request, Consumer<List<AcceptorReply.CurrentState>> listener) {
        AcceptorPoll.queryAll(
                shard,
                replica,
                key,
                request,
                replies ->
                        listener.accept(
                                replies.stream()
                                        .filter(AcceptorReply.CurrentState.class::isInstance)
                                        .map(AcceptorReply.CurrentState.class::cast)
                                        .toList()));
    }

    /**
     * Purges a tombstone if all replicas have voted for it in this ballot, and no ring change is in
     * progress. Reports whether it did.
     */
    void purgeTombstone(Key key, Ballot ballot, Consumer<Boolean> onDone) {
        Epoch epoch = shard.epoch();
        int replicaCount = StrongPlacement.acceptorSet(shard, key).members().size();
        AcceptorPoll.queryAll(
                shard,
                replica,
                key,
                new AcceptorRequest.CheckTombstone(ballot),
                replies -> {
                    if (Collections.frequency(replies, new AcceptorReply.Confirmation(true))
                                    == replicaCount
                            && epoch.equals(shard.epoch())
                            && StrongPlacement.isRingSettled(shard)) {
                        shard.recordEvent(Event.STRONG_TOMBSTONE_PURGED);
                        AcceptorPoll.queryAll(
                                shard,
                                replica,
                                key,
                                new AcceptorRequest.PurgeTombstone(ballot),
                                _ -> onDone.accept(true));
                    } else {
                        onDone.accept(false);
                    }
                });
    }

    /** Cleans up the intent or unfinished transaction record in the register. */
    void cleanUpTransaction(Key key, RegisterState state, Runnable onDone) {
        cleanup.cleanUpRegister(key, state, onDone);
    }

    /** The corrupt registers that have too few intact replicas for a repair. */
    CorruptKeys lost() {
        return lost;
    }

    private void checkForLoss(Key key, Runnable onRepairable) {
        AcceptorSet acceptors = StrongPlacement.acceptorSet(shard, key);
        readReplicas(
                key,
                AcceptorRequest.Read.WITHOUT_VALUE,
                replies -> {
                    if (replies.stream().filter(AcceptorReply.CurrentState::isComplete).count()
                            >= acceptors.majority()) {
                        onRepairable.run();
                    } else if (replies.size() == acceptors.members().size()) {
                        boolean _ = lost.add(key);
                    }
                });
    }

    /** Records a corrupt register as lost if its replicas cannot repair it. */
    void checkForLoss(Key key) {
        checkForLoss(key, () -> {});
    }
}

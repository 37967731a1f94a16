package coterie.replication.strong;

import coterie.replication.shard.Event;
import coterie.replication.shard.ShardContext;
import coterie.replication.strong.register.Acceptor;
import coterie.replication.strong.register.AcceptorReply;
import coterie.replication.strong.register.AcceptorRequest;
import coterie.replication.strong.register.AcceptorSet;
import coterie.replication.strong.register.Ballot;
import coterie.replication.strong.register.RegisterOperation;
import coterie.replication.strong.register.RegisterState;
import coterie.replication.strong.transaction.TransactionCleanup;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.storage.CellListener;
import coterie.storage.CellUpdate;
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

    /** So many keys that requests came across are repaired at once; a sweep finds the others. */
    private static final int MAX_KEYS = 16;

    /** A damaged replica rejects the first round, which tells how high the next one has to be. */
    private static final int MAX_ROUNDS = 4;

    /** How long the replicas beyond a majority are given to vote. */
    private static final long VOTE_NANOS = 50_000_000L;

    private final ShardContext shard;
    private final StrongReplica replica;
    private final Proposers proposers;
    private final TransactionCleanup cleanup;
    private final Set<Key> inProgress = new HashSet<>();

    RegisterRepair(
            ShardContext shard,
            StrongReplica replica,
            Proposers proposers,
            TransactionCleanup cleanup) {
        this.cleanup = cleanup;
        this.shard = shard;
        this.replica = replica;
        this.proposers = proposers;
    }

    /** Repairs the key within the background's budget, if there is room. */
    void soon(Key key) {
        if (inProgress.size() < MAX_KEYS && inProgress.add(key)) {
            shard.environment()
                    .after(
                            shard.budget().spendOnWrite(0),
                            () -> repair(key, _ -> inProgress.remove(key)));
        }
    }

    /**
     * Repairs the key now.
     *
     * @param done hears whether all replicas that answer have voted for it
     */
    void repair(Key key, Consumer<Boolean> done) {
        ask(
                key,
                AcceptorRequest.Read.OUTLINE,
                known -> {
                    Ballot newest =
                            newest(known).map(AcceptorReply.Known::ballot).orElse(Ballot.NONE);
                    judge(key, newest, known, 0, done);
                });
    }

    private void judge(
            Key key,
            Ballot newest,
            List<AcceptorReply.Known> known,
            int rounds,
            Consumer<Boolean> done) {
        boolean isIntact =
                !known.isEmpty()
                        && known.stream()
                                .allMatch(one -> one.voted() && !newest.isAbove(one.ballot()));
        boolean isPossible =
                known.stream().filter(AcceptorReply.Known::whole).count()
                        >= StrongPlacement.electorate(shard, key).majority();
        if (isIntact && rounds > 0) {
            shard.happened(Event.STRONG_KEY_REPAIRED);
        }
        if (isIntact || !isPossible || rounds == MAX_ROUNDS) {
            done.accept(isIntact);
            return;
        }
        Runnable lookAgain =
                () ->
                        ask(
                                key,
                                AcceptorRequest.Read.OUTLINE,
                                now -> judge(key, newest, now, rounds + 1, done));
        proposers.propose(
                key,
                new RegisterOperation.Rewrite(UnaryOperator.identity()),
                Proposers.BACKGROUND_NANOS,
                (_, _) -> shard.environment().after(VOTE_NANOS, lookAgain));
    }

    /**
     * Lets this node's damaged register go on from the newest that any replica holds, since an
     * operator has accepted the loss.
     */
    void salvage(Key key, Consumer<Boolean> done) {
        CellAcceptors acceptors = CellAcceptors.now(shard);
        AcceptorSet electorate = StrongPlacement.electorate(shard, key);
        ask(
                key,
                AcceptorRequest.Read.READ,
                known -> {
                    long whole = known.stream().filter(AcceptorReply.Known::whole).count();
                    if (known.size() < electorate.members().size()
                            || whole >= electorate.majority()) {
                        repair(key, done);
                        return;
                    }
                    AcceptorReply.Known newest = newest(known).orElseThrow();
                    Function<Acceptor, Optional<Boolean>> step =
                            acceptor -> {
                                acceptor.salvage(
                                        new AcceptorRequest.Copy(newest.ballot(), newest.state()));
                                return Optional.of(true);
                            };
                    shard.engine()
                            .change(
                                    shard.rings().partitionOf(key),
                                    CellUpdate.of(
                                            newest.state().valueBytes(),
                                            false,
                                            cells ->
                                                    acceptors.change(cells, key, step).isPresent()),
                                    CellListener.of(done, () -> done.accept(false)));
                });
    }

    private static Optional<AcceptorReply.Known> newest(List<AcceptorReply.Known> known) {
        return known.stream().max(Comparator.comparing(AcceptorReply.Known::ballot));
    }

    private void ask(Key key, AcceptorRequest request, Consumer<List<AcceptorReply.Known>> heard) {
        AcceptorPoll.all(
                shard,
                replica,
                key,
                request,
                answers ->
                        heard.accept(
                                answers.stream()
                                        .filter(AcceptorReply.Known.class::isInstance)
                                        .map(AcceptorReply.Known.class::cast)
                                        .toList()));
    }

    /** Removes a tombstone for which all replicas of a settled ring have voted in this ballot. */
    void collect(Key key, Ballot ballot, Runnable done) {
        Epoch epoch = shard.epoch();
        int all = StrongPlacement.electorate(shard, key).members().size();
        AcceptorPoll.all(
                shard,
                replica,
                key,
                new AcceptorRequest.Hold(ballot),
                answers -> {
                    if (Collections.frequency(answers, new AcceptorReply.Holds(true)) == all
                            && epoch.equals(shard.epoch())
                            && StrongPlacement.isSettled(shard)) {
                        shard.happened(Event.STRONG_TOMBSTONE_COLLECTED);
                        AcceptorPoll.all(
                                shard,
                                replica,
                                key,
                                new AcceptorRequest.Drop(ballot),
                                _ -> done.run());
                    } else {
                        done.run();
                    }
                });
    }

    /** Removes what a transaction has left in the register. */
    void cleanUp(Key key, RegisterState state, Runnable done) {
        cleanup.sweep(key, state, done);
    }
}

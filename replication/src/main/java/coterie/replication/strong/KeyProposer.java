package coterie.replication.strong;

import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.api.Trace;
import coterie.replication.message.RegisterReply;
import coterie.replication.message.RegisterRequest;
import coterie.replication.register.Answer;
import coterie.replication.register.Ballot;
import coterie.replication.register.Electorate;
import coterie.replication.register.Outcome;
import coterie.replication.register.Proposal;
import coterie.replication.register.Proposer;
import coterie.replication.register.Question;
import coterie.replication.register.State;
import coterie.replication.register.Wish;
import coterie.replication.shard.Backoff;
import coterie.replication.shard.Environment;
import coterie.replication.shard.Event;
import coterie.replication.shard.Latencies;
import coterie.replication.shard.ShardContext;
import coterie.ring.Key;
import coterie.ring.NodeId;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Drives the {@link Proposer} of one strong key. It sends the proposer's requests to the replicas,
 * and retries a failed round after a random pause, so that competing proposers can finish.
 */
final class KeyProposer implements Proposer.Port {

    private static final Backoff RETRIES = new Backoff(2_000_000L, 256_000_000L);

    /** A phase may take this share of a request's time before the round begins again. */
    private static final int TIMEOUT_SHARE = 3;

    private final ShardContext shard;
    private final StrongReplica replica;
    private final Ballots ballots;
    private final Key key;
    private final Owner owner;
    private final Proposer proposer = new Proposer(this);
    private Map<NodeId, ReplicaState> states = Map.of();
    private long waitNanos = Latencies.MAX_SILENCE_NANOS;
    private int attempts;
    private int unanswered;

    /** Retains a key's proposer while it has work. */
    interface Owner {

        /** The key's last round had too few replicas, or a later one had enough. */
        void waits(Key key, boolean isSo);

        /** What follows the key's rounds now, or null. */
        @Nullable Trace traceOf(Key key);

        /** All proposals are answered; the next proposer of the key may go on from this. */
        void idle(Key key, Proposer.@Nullable Chosen chosen);
    }

    /** Receives an operation's outcome, once. */
    @FunctionalInterface
    interface Listener {

        /**
         * The wish has this outcome.
         *
         * @param states of the replicas in the last round
         */
        void ended(Outcome outcome, Map<NodeId, ReplicaState> states);
    }

    KeyProposer(ShardContext shard, StrongReplica replica, Ballots ballots, Key key, Owner owner) {
        this.shard = shard;
        this.replica = replica;
        this.ballots = ballots;
        this.key = key;
        this.owner = owner;
    }

    void resume(Proposer.Chosen chosen) {
        proposer.resume(chosen);
    }

    void propose(Wish wish, long timeoutNanos, Listener listener) {
        unanswered++;
        waitNanos = Math.max(waitNanos, timeoutNanos / TIMEOUT_SHARE);
        Environment.Timer[] deadline = new Environment.Timer[1];
        Proposal proposal =
                new Proposal(
                        wish,
                        outcome -> {
                            deadline[0].cancel();
                            if (--unanswered == 0) {
                                owner.idle(key, proposer.suspend());
                            }
                            listener.ended(outcome, states);
                        });
        deadline[0] = shard.environment().after(timeoutNanos, () -> proposer.withdraw(proposal));
        proposer.propose(proposal);
    }

    @Override
    public long epoch() {
        return shard.epoch().value();
    }

    @Override
    public Electorate electorate() {
        return StrongKeySpace.electorate(shard, key);
    }

    @Override
    public Ballot nextBallot() {
        return ballots.next(epoch());
    }

    @Override
    public void ask(Question request) {
        shard.happened(
                request instanceof Question.Accept ? Event.STRONG_ROUND : Event.STRONG_PREPARE);
        Poll poll = new Answers(request).poll;
        states = poll.states();
        poll.ask(electorate().members(), _ -> request);
    }

    @Override
    public void look(Proposal proposal) {
        new StrongRead(
                        shard,
                        replica,
                        key,
                        proposal,
                        Latencies.MAX_SILENCE_NANOS,
                        owner.traceOf(key),
                        () -> proposer.settle(proposal))
                .start();
    }

    @Override
    public void recall(Consumer<@Nullable State> listener) {
        replica.answer(
                new RegisterRequest.Ask(0, shard.epoch(), key, Question.Read.READ, 0),
                reply ->
                        listener.accept(
                                reply instanceof RegisterReply.Said(_, _, Answer.Known known, _)
                                        ? known.state()
                                        : null));
    }

    /** Receives the replicas' responses to one request. */
    private final class Answers implements Poll.Listener {

        private final Question request;
        private final Poll poll;
        private final long askedNanos = shard.environment().nanos();

        Answers(Question request) {
            this.request = request;
            this.poll = new Poll(shard, replica, key, waitNanos, owner.traceOf(key), this);
        }

        @Override
        public void said(NodeId from, Answer answer) {
            if (answer instanceof Answer.Refused(Ballot promised)) {
                shard.happened(Event.STRONG_BALLOT_REFUSED);
                ballots.met(promised);
                // The others get as long again, but one that stands still is not waited for.
                beginAgainAfter(shard.environment().nanos() - askedNanos);
            } else if (proposer.isAsking(request)) {
                proposer.answered(from, request, answer);
                if (attempts > 0 && answer instanceof Answer.Voted && !proposer.isAsking(request)) {
                    attempts = 0;
                    owner.waits(key, false);
                }
                if (!proposer.isAsking(request)) {
                    poll.stopUnlessThereIsRoom();
                }
            }
        }

        @Override
        public void over() {
            if (proposer.isAsking(request)) {
                owner.waits(key, true);
                beginAgainAfter(0);
            }
        }

        private void beginAgainAfter(long nanos) {
            long most = RETRIES.ceilingNanos(attempts);
            shard.environment()
                    .after(nanos + shard.environment().random().nextLong(most), this::beginAgain);
        }

        private void beginAgain() {
            if (!proposer.isAsking(request)) {
                return;
            }
            if (StrongKeySpace.areFull(shard, key, states)) {
                proposer.giveUp();
            } else {
                attempts++;
                shard.happened(Event.STRONG_SECOND_ROUND);
                proposer.beginAgain();
            }
        }
    }
}

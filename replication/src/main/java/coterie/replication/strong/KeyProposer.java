package coterie.replication.strong;

import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.api.RequestTrace;
import coterie.replication.shard.Backoff;
import coterie.replication.shard.Environment;
import coterie.replication.shard.Event;
import coterie.replication.shard.Latencies;
import coterie.replication.shard.ShardContext;
import coterie.replication.strong.register.AcceptorReply;
import coterie.replication.strong.register.AcceptorRequest;
import coterie.replication.strong.register.AcceptorSet;
import coterie.replication.strong.register.Ballot;
import coterie.replication.strong.register.Proposal;
import coterie.replication.strong.register.Proposer;
import coterie.replication.strong.register.RegisterOperation;
import coterie.replication.strong.register.RegisterResult;
import coterie.replication.strong.register.RegisterState;
import coterie.replication.transport.message.RegisterReply;
import coterie.replication.transport.message.RegisterRequest;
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
    private final BallotGenerator ballots;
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
        @Nullable RequestTrace traceOf(Key key);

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
        void ended(RegisterResult outcome, Map<NodeId, ReplicaState> states);
    }

    KeyProposer(
            ShardContext shard,
            StrongReplica replica,
            BallotGenerator ballots,
            Key key,
            Owner owner) {
        this.shard = shard;
        this.replica = replica;
        this.ballots = ballots;
        this.key = key;
        this.owner = owner;
    }

    void resume(Proposer.Chosen chosen) {
        proposer.resume(chosen);
    }

    void propose(RegisterOperation wish, long timeoutNanos, Listener listener) {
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
    public long clusterMillis() {
        return shard.clusterClock().requireMillis();
    }

    @Override
    public AcceptorSet electorate() {
        return StrongPlacement.electorate(shard, key);
    }

    @Override
    public Ballot nextBallot() {
        return ballots.next(epoch());
    }

    @Override
    public void ask(AcceptorRequest request) {
        shard.happened(
                request instanceof AcceptorRequest.Accept
                        ? Event.STRONG_ROUND
                        : Event.STRONG_PREPARE);
        AcceptorPoll poll = new Answers(request).poll;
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
    public void recall(Consumer<@Nullable RegisterState> listener) {
        replica.answer(
                new RegisterRequest.Ask(0, shard.epoch(), key, AcceptorRequest.Read.READ, 0),
                reply ->
                        listener.accept(
                                reply
                                                instanceof
                                                RegisterReply.AcceptorResponse(
                                                        _,
                                                        _,
                                                        AcceptorReply.Known known,
                                                        _)
                                        ? known.state()
                                        : null));
    }

    /** Receives the replicas' responses to one request. */
    private final class Answers implements AcceptorPoll.Listener {

        private final AcceptorRequest request;
        private final AcceptorPoll poll;
        private final long askedNanos = shard.environment().nanos();

        Answers(AcceptorRequest request) {
            this.request = request;
            this.poll = new AcceptorPoll(shard, replica, key, waitNanos, owner.traceOf(key), this);
        }

        @Override
        public void said(NodeId from, AcceptorReply answer) {
            if (answer instanceof AcceptorReply.Refused(Ballot promised)) {
                shard.happened(Event.STRONG_BALLOT_REFUSED);
                ballots.met(promised);
                // The others get as long again, but one that stands still is not waited for.
                beginAgainAfter(shard.environment().nanos() - askedNanos);
            } else if (proposer.isAsking(request)) {
                proposer.answered(from, request, answer);
                if (attempts > 0
                        && answer instanceof AcceptorReply.Voted
                        && !proposer.isAsking(request)) {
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
            if (StrongPlacement.areFull(shard, key, states)) {
                proposer.giveUp();
            } else {
                attempts++;
                shard.happened(Event.STRONG_SECOND_ROUND);
                proposer.beginAgain();
            }
        }
    }
}

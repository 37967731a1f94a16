package coterie.features.strong;

import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.api.RequestTrace;
import coterie.cluster.environment.Backoff;
import coterie.cluster.environment.Environment;
import coterie.cluster.environment.Event;
import coterie.cluster.register.Ballot;
import coterie.cluster.register.RegisterOperation;
import coterie.cluster.register.RegisterResult;
import coterie.cluster.register.RegisterState;
import coterie.cluster.shard.PeerMonitor;
import coterie.cluster.shard.ShardContext;
import coterie.features.strong.register.AcceptorReply;
import coterie.features.strong.register.AcceptorRequest;
import coterie.features.strong.register.AcceptorSet;
import coterie.features.strong.register.Proposal;
import coterie.features.strong.register.Proposer;
import coterie.features.strong.register.RegisterReply;
import coterie.features.strong.register.RegisterRequest;
import coterie.features.strong.replica.StrongPlacement;
import coterie.features.strong.replica.StrongReplica;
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

    private static final Backoff RETRY_BACKOFF = new Backoff(2_000_000L, 256_000_000L);
    private static final long LOCAL_READ_TIMEOUT_NANOS = 50_000_000L;

    /**
     * A round is restarted if one phase takes longer than the request's timeout divided by this
     * number.
     */
    private static final int PHASE_TIMEOUT_DIVISOR = 3;

    private final ShardContext shard;
    private final StrongReplica replica;
    private final BallotGenerator ballots;
    private final Key key;
    private final Owner owner;
    private final Proposer proposer = new Proposer(this);
    private Map<NodeId, ReplicaState> replicaStates = Map.of();
    private long phaseTimeoutNanos = PeerMonitor.UNRESPONSIVE_AFTER_NANOS;
    private long prepareNanos;
    private int retryCount;
    private int pendingProposals;

    /** Retains a key's proposer while it has work. */
    interface Owner {

        /**
         * Called with true when a round misses its quorum, and with false when a later round
         * succeeds.
         */
        void setWaitingForQuorum(Key key, boolean isWaiting);

        /** The trace that currently records the key's rounds, or null. */
        @Nullable RequestTrace traceOf(Key key);

        /**
         * Called when all proposals have completed. The key's next proposer may resume from {@code
         * chosen}.
         */
        void onIdle(Key key, Proposer.@Nullable ChosenState chosen);
    }

    /** Receives an operation's outcome, once. */
    @FunctionalInterface
    interface Listener {

        /**
         * Receives the result of the operation.
         *
         * @param replicaStates the state of each replica in the last round
         */
        void onResult(RegisterResult outcome, Map<NodeId, ReplicaState> replicaStates);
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

    void resume(Proposer.ChosenState chosen) {
        proposer.resume(chosen);
    }

    void propose(RegisterOperation operation, long timeoutNanos, Listener listener) {
        pendingProposals++;
        phaseTimeoutNanos = Math.max(phaseTimeoutNanos, timeoutNanos / PHASE_TIMEOUT_DIVISOR);
        Environment.Timer[] deadline = new Environment.Timer[1];
        Proposal proposal =
                new Proposal(
                        operation,
                        outcome -> {
                            deadline[0].cancel();
                            if (--pendingProposals == 0) {
                                owner.onIdle(key, proposer.suspend());
                            }
                            listener.onResult(outcome, replicaStates);
                        });
        deadline[0] = shard.environment().schedule(timeoutNanos, () -> proposer.withdraw(proposal));
        proposer.propose(proposal);
    }

    @Override
    public long epoch() {
        return shard.epoch().value();
    }

    @Override
    public long clusterMillis() {
        return shard.clusterClock().trustedMillisOrRequestGrant();
    }

    @Override
    public AcceptorSet acceptors() {
        return StrongPlacement.acceptorSet(shard, key);
    }

    @Override
    public Ballot nextBallot() {
        return ballots.next(epoch());
    }

    @Override
    public void broadcast(AcceptorRequest request) {
        shard.recordEvent(
                request instanceof AcceptorRequest.Accept
                        ? Event.STRONG_ROUND
                        : Event.STRONG_PREPARE);
        AcceptorPoll poll = new PhaseListener(request).poll;
        replicaStates = poll.replicaStates();
        poll.sendTo(acceptors().members(), _ -> request);
    }

    @Override
    public void tryQuorumRead(Proposal proposal) {
        new StrongRead(
                        shard,
                        replica,
                        key,
                        proposal,
                        PeerMonitor.UNRESPONSIVE_AFTER_NANOS,
                        owner.traceOf(key),
                        () -> proposer.proposeWithFreshState(proposal))
                .withOverloadListener(states -> {
                    replicaStates = states;
                    proposer.withdraw(proposal);
                })
                .start();
    }

    @Override
    public void readLocalState(Consumer<@Nullable RegisterState> listener) {
        // Phase 1 fetches the values from the other replicas if the local disk does not.
        Environment.Timer timeout =
                shard.environment().schedule(LOCAL_READ_TIMEOUT_NANOS, () -> listener.accept(null));
        replica.serve(
                new RegisterRequest.AcceptorCall(
                        0, shard.epoch(), key, AcceptorRequest.Read.READ, 0),
                reply -> {
                    timeout.cancel();
                    listener.accept(
                            reply
                                            instanceof
                                            RegisterReply.AcceptorResponse(
                                                    _,
                                                    _,
                                                    AcceptorReply.CurrentState stateReply,
                                                    _)
                                    ? stateReply.state()
                                    : null);
                });
    }

    /** Receives the replicas' responses to one request. */
    private final class PhaseListener implements AcceptorPoll.Listener {

        private final AcceptorRequest request;
        private final AcceptorPoll poll;
        private final long sentAtNanos = shard.environment().nanos();
        private long yieldNanos;

        PhaseListener(AcceptorRequest request) {
            this.request = request;
            this.poll =
                    new AcceptorPoll(
                            shard, replica, key, phaseTimeoutNanos, owner.traceOf(key), this);
        }

        @Override
        public void onReply(NodeId from, AcceptorReply reply) {
            if (reply instanceof AcceptorReply.Refused(Ballot promised)) {
                shard.recordEvent(Event.STRONG_BALLOT_REFUSED);
                ballots.observe(promised);
                // The rival's phase 1 takes about as long as this proposer's did. On slow disks, a
                // shorter pause lets the two interrupt each other until their requests time out.
                yieldNanos = Math.min(prepareNanos, phaseTimeoutNanos);
                // Waits for the other replicas only as long as this reply took, so that a stalled
                // replica cannot block the retry.
                retryAfter(shard.environment().nanos() - sentAtNanos);
            } else if (proposer.isAwaitingReplies(request)) {
                if (request instanceof AcceptorRequest.Prepare) {
                    prepareNanos = shard.environment().nanos() - sentAtNanos;
                }
                proposer.onReply(from, request, reply);
                if (retryCount > 0
                        && reply instanceof AcceptorReply.Voted
                        && !proposer.isAwaitingReplies(request)) {
                    retryCount = 0;
                    owner.setWaitingForQuorum(key, false);
                }
                if (!proposer.isAwaitingReplies(request)) {
                    poll.stopIfMemoryIsLow();
                }
            }
        }

        @Override
        public void onFinished() {
            if (proposer.isAwaitingReplies(request)) {
                owner.setWaitingForQuorum(key, true);
                retryAfter(0);
            }
        }

        private void retryAfter(long nanos) {
            long maxPauseNanos = RETRY_BACKOFF.maxDelayNanos(retryCount);
            shard.environment()
                    .schedule(
                            Math.max(nanos, yieldNanos)
                                    + shard.environment().random().nextLong(maxPauseNanos),
                            this::retry);
        }

        private void retry() {
            if (!proposer.isAwaitingReplies(request)) {
                return;
            }
            if (StrongPlacement.isBlockedByFullDisks(shard, key, replicaStates)) {
                proposer.abandonRound();
            } else {
                retryCount++;
                shard.recordEvent(Event.STRONG_SECOND_ROUND);
                proposer.restartRound();
            }
        }
    }
}

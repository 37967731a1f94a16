package coterie.features.strong;

import coterie.cluster.api.Failure;
import coterie.cluster.environment.Backoff;
import coterie.cluster.register.RegisterOperation;
import coterie.cluster.shard.ShardContext;
import coterie.features.strong.register.AcceptorReply;
import coterie.features.strong.register.AcceptorRequest;
import coterie.features.strong.replica.StoredRegister;
import coterie.features.strong.replica.StrongPlacement;
import coterie.features.strong.replica.StrongReplica;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.row.Stamp;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Waits until a quorum of a key's replicas has voted in a given ballot or higher ones. Every later
 * read then returns a state of at least that ballot. Before that, a read may return an older state
 * although the ballot is chosen afterwards.
 */
final class BallotBarrier implements AcceptorPoll.Listener {
    /**
     * How long the ballot's proposer gets to finish before this node starts a round with a higher
     * ballot.
     */
    private static final long GRACE_NANOS = 1_000_000_000L;

    private static final long POLL_TIMEOUT_NANOS = 500_000_000L;
    private static final Backoff POLL_BACKOFF = new Backoff(1_000_000L, 200_000_000L);

    private final ShardContext shard;
    private final StrongReplica replica;
    private final Proposers proposers;
    private final Key key;
    private final Stamp ballot;
    private final Set<NodeId> votedReplicas = new TreeSet<>();
    private Consumer<@Nullable Failure> listener = _ -> {};
    private @Nullable AcceptorPoll poll;
    private long deadline;
    private long graceEndsAtNanos;
    private int pollCount;

    BallotBarrier(
            ShardContext shard, StrongReplica replica, Proposers proposers, Key key, Stamp ballot) {
        this.shard = shard;
        this.replica = replica;
        this.proposers = proposers;
        this.key = key;
        this.ballot = ballot;
    }

    /** The listener gets null on success. */
    void start(long timeoutNanos, Consumer<@Nullable Failure> onDone) {
        listener = onDone;
        deadline = shard.environment().nanos() + timeoutNanos;
        graceEndsAtNanos = shard.environment().nanos() + Math.min(GRACE_NANOS, timeoutNanos / 3);
        pollReplicas();
    }

    private long remainingNanos() {
        return Math.max(1, deadline - shard.environment().nanos());
    }

    private void pollReplicas() {
        votedReplicas.clear();
        poll =
                new AcceptorPoll(
                        shard,
                        replica,
                        key,
                        Math.min(POLL_TIMEOUT_NANOS, remainingNanos()),
                        null,
                        this);
        poll.sendTo(
                StrongPlacement.acceptorSet(shard, key).members(),
                _ -> AcceptorRequest.Read.WITHOUT_VALUE);
    }

    @Override
    public void onReply(NodeId from, AcceptorReply reply) {
        if (reply instanceof AcceptorReply.CurrentState stateReply
                && stateReply.voted()
                && StoredRegister.stampOf(stateReply.ballot()).compareTo(ballot) >= 0) {
            votedReplicas.add(from);
            if (StrongPlacement.acceptorSet(shard, key).isQuorum(votedReplicas::contains)) {
                Objects.requireNonNull(poll).stop();
                listener.accept(null);
            }
        }
    }

    @Override
    public void onFinished() {
        long now = shard.environment().nanos();
        long pauseNanos = POLL_BACKOFF.maxDelayNanos(pollCount++);
        if (remainingNanos() <= pauseNanos) {
            listener.accept(
                    StrongPlacement.quorumFailure(
                            shard,
                            key,
                            Objects.requireNonNull(poll).replicaStates(),
                            Failure.Outcome.NOTHING_DONE));
        } else if (now - graceEndsAtNanos < 0) {
            shard.environment().schedule(pauseNanos, this::pollReplicas);
        } else {
            shard.environment().schedule(0, () -> proposeRewrite(pauseNanos));
        }
    }

    private void proposeRewrite(long pauseNanos) {
        proposers.propose(
                key,
                new RegisterOperation.Rewrite(UnaryOperator.identity()),
                remainingNanos(),
                (_, _) -> shard.environment().schedule(pauseNanos, this::pollReplicas));
    }
}

package coterie.replication.strong;

import coterie.replication.api.Failure;
import coterie.replication.shard.Backoff;
import coterie.replication.shard.ShardContext;
import coterie.replication.strong.register.AcceptorReply;
import coterie.replication.strong.register.AcceptorRequest;
import coterie.replication.strong.register.RegisterOperation;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.Stamp;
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
final class Settlement implements AcceptorPoll.Listener {
    /** The time that the ballot's own proposer gets, before a round replaces the ballot. */
    private static final long GRACE_NANOS = 1_000_000_000L;

    private static final long POLL_NANOS = 500_000_000L;
    private static final Backoff PAUSES = new Backoff(1_000_000L, 200_000_000L);

    private final ShardContext shard;
    private final StrongReplica replica;
    private final Proposers proposers;
    private final Key key;
    private final Stamp ballot;
    private final Set<NodeId> voters = new TreeSet<>();
    private Consumer<@Nullable Failure> listener = _ -> {};
    private @Nullable AcceptorPoll poll;
    private long deadline;
    private long roundAtNanos;
    private int polls;

    Settlement(
            ShardContext shard, StrongReplica replica, Proposers proposers, Key key, Stamp ballot) {
        this.shard = shard;
        this.replica = replica;
        this.proposers = proposers;
        this.key = key;
        this.ballot = ballot;
    }

    /** The listener gets null on success. */
    void start(long timeoutNanos, Consumer<@Nullable Failure> done) {
        listener = done;
        deadline = shard.environment().nanos() + timeoutNanos;
        roundAtNanos = shard.environment().nanos() + Math.min(GRACE_NANOS, timeoutNanos / 3);
        ask();
    }

    private long leftNanos() {
        return Math.max(1, deadline - shard.environment().nanos());
    }

    private void ask() {
        voters.clear();
        poll = new AcceptorPoll(shard, replica, key, Math.min(POLL_NANOS, leftNanos()), null, this);
        poll.ask(
                StrongPlacement.electorate(shard, key).members(),
                _ -> AcceptorRequest.Read.OUTLINE);
    }

    @Override
    public void said(NodeId from, AcceptorReply answer) {
        if (answer instanceof AcceptorReply.Known known
                && known.voted()
                && RegisterCell.stampOf(known.ballot()).compareTo(ballot) >= 0) {
            voters.add(from);
            if (StrongPlacement.electorate(shard, key).isQuorum(voters::contains)) {
                Objects.requireNonNull(poll).stop();
                listener.accept(null);
            }
        }
    }

    @Override
    public void over() {
        long now = shard.environment().nanos();
        long pauseNanos = PAUSES.ceilingNanos(polls++);
        if (leftNanos() <= pauseNanos) {
            listener.accept(
                    StrongPlacement.notMet(
                            shard,
                            key,
                            Objects.requireNonNull(poll).states(),
                            Failure.Outcome.NOTHING_DONE));
        } else if (now - roundAtNanos < 0) {
            shard.environment().after(pauseNanos, this::ask);
        } else {
            shard.environment().after(0, () -> propose(pauseNanos));
        }
    }

    private void propose(long pauseNanos) {
        proposers.propose(
                key,
                new RegisterOperation.Rewrite(UnaryOperator.identity()),
                leftNanos(),
                (_, _) -> shard.environment().after(pauseNanos, this::ask));
    }
}

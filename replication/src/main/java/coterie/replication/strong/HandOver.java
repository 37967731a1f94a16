package coterie.replication.strong;

import coterie.replication.api.Failure;
import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.api.RegisterOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.message.RegisterReply;
import coterie.replication.message.RegisterRequest;
import coterie.replication.message.Reply;
import coterie.replication.message.Request;
import coterie.replication.shard.Calls;
import coterie.replication.shard.Event;
import coterie.replication.shard.Operation;
import coterie.replication.shard.ShardContext;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Target;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Hands a request to the node that proposes the key's changes. A write without a request id goes to
 * another one only where the first surely did not begin: two proposers could apply it twice.
 */
final class HandOver extends Operation implements Calls.Asker<RegisterReply.Settled> {

    /** How long it waits once all candidates were tried. */
    private static final long PAUSE_NANOS = 20_000_000L;

    /** How long a probe is waited for: so often as long as the node usually takes. */
    private static final int PATIENCE = 4;

    private static final long LEAST_PATIENCE_NANOS = 100_000_000L;

    /** After so long a node that has a repeatable request is asked whether it is still there. */
    private static final long WATCH_NANOS = 250_000_000L;

    /** The proposer gives up earlier by this share of the time, so that its answer arrives. */
    private static final int ANSWER_SHARE = 20;

    private final StrongRequest request;
    private final Deque<NodeId> candidates;
    private final Map<NodeId, ReplicaState> states = new TreeMap<>();
    private final Consumer<RegisterOutcome> listener;

    /** How many nodes were handed the request and have neither answered nor refused. */
    private int holders;

    /** How many nodes were given up, which voids their timers. */
    private int attempt;

    HandOver(
            ShardContext shard,
            StrongRequest request,
            Deque<NodeId> candidates,
            Consumer<RegisterOutcome> listener) {
        super(shard, request.timeoutNanos(), request.trace());
        this.request = request;
        this.candidates = candidates;
        this.listener = listener;
    }

    /** Who may propose the key's changes now, in the order in which they are tried. */
    static Deque<NodeId> candidates(ShardContext shard, Key key) {
        Deque<NodeId> candidates =
                new ArrayDeque<>(StrongKeySpace.electorate(shard, key).lists().getFirst());
        candidates.removeIf(node -> !node.equals(shard.self()) && !shard.isInReach(node));
        return candidates;
    }

    void start() {
        armDeadline();
        tryNext();
    }

    private void tryNext() {
        NodeId next = candidates.poll();
        if (next == null) {
            candidates.addAll(candidates(shard(), request.key()));
            after(PAUSE_NANOS, this::tryNext);
        } else if (shard().latencies().wasJustHeard(next, shard().environment().nanos())) {
            handTo(next);
        } else {
            new Probing(next, () -> handTo(next)).start();
        }
    }

    private void handTo(NodeId node) {
        if (!ask(node, this::request, this)) {
            lose(node, ReplicaState.UNREACHABLE);
            return;
        }
        holders++;
        tracer().asked(Target.primary(node), "propose");
        states.put(node, ReplicaState.TIMEOUT);
        shard().happened(Event.WRITE_FORWARDED);
        if (request.isRepeatable()) {
            watch(node);
        }
    }

    private void watch(NodeId node) {
        after(WATCH_NANOS, new Probing(node, () -> watch(node))::start);
    }

    /**
     * Asks whether a node is there: what one has that stands still is waited for in vain. A refusal
     * says that it is, too.
     */
    private final class Probing implements Calls.Asker<Reply.Present> {

        private final NodeId node;
        private final Runnable ifThere;
        private final int ofAttempt = attempt;
        private boolean isOver;

        Probing(NodeId node, Runnable ifThere) {
            this.node = node;
            this.ifThere = ifThere;
        }

        void start() {
            PartitionId partition = shard().rings().partitionOf(request.key());
            if (ask(node, id -> new Request.Probe(id, shard().epoch(), partition), this)) {
                long usual = PATIENCE * shard().latencies().hedgeAfterNanos(node);
                // The patience grows with each attempt, or a far node would never be found.
                after(Math.max(LEAST_PATIENCE_NANOS * (attempt + 1), usual), () -> conclude(false));
            } else {
                conclude(false);
            }
        }

        private void conclude(boolean isThere) {
            if (isOver || ofAttempt != attempt || hasEnded()) {
                return;
            }
            isOver = true;
            if (isThere) {
                ifThere.run();
            } else {
                lose(node, ReplicaState.UNREACHABLE);
            }
        }

        @Override
        public void answered(NodeId from, Reply.Present present) {
            conclude(true);
        }

        @Override
        public void refused(NodeId from, Reply.Refused refused) {
            conclude(true);
        }

        @Override
        public void failed(NodeId to, ReplicaState state) {
            conclude(false);
        }
    }

    private RegisterRequest.Propose request(long id) {
        int millis = remainingMillis();
        return new RegisterRequest.Propose(
                id,
                shard().epoch(),
                request.key(),
                request.action(),
                request.fence(),
                millis - millis / ANSWER_SHARE,
                request.trace() != null);
    }

    private void lose(NodeId node, ReplicaState state) {
        tracer().heard(node, state);
        attempt++;
        forgetQuestions();
        states.put(node, state);
        if (holders > 0 && !request.isRepeatable()) {
            finish(notMet());
        } else {
            tryNext();
        }
    }

    /** That this proposer did nothing says nothing of one that was given up before. */
    @Override
    public void answered(NodeId from, RegisterReply.Settled reply) {
        holders--;
        tracer().heard(from, ReplicaState.OK);
        finish(reply.outcome() instanceof Failure && mayHaveBegun() ? notMet() : reply.outcome());
    }

    /** Nothing was begun there. */
    @Override
    public void refused(NodeId from, Reply.Refused refused) {
        holders--;
        boolean _ = shard().isToCome(from, refused);
        lose(from, refused.reason().state());
    }

    @Override
    public void failed(NodeId to, ReplicaState state) {
        lose(to, state);
    }

    @Override
    protected void expired() {
        shard().happened(Event.REQUEST_TIMED_OUT);
        finish(notMet());
    }

    private boolean mayHaveBegun() {
        return holders > 0 && !request.isRead();
    }

    private Failure notMet() {
        return StrongKeySpace.notMet(
                shard(),
                request.key(),
                states,
                mayHaveBegun() ? Failure.Outcome.UNKNOWN : Failure.Outcome.NOTHING_DONE);
    }

    private void finish(RegisterOutcome outcome) {
        if (!hasEnded()) {
            end();
            listener.accept(outcome);
        }
    }
}

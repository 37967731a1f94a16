package coterie.replication.strong;

import coterie.replication.api.Failure;
import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.shard.Environment;
import coterie.replication.shard.Event;
import coterie.replication.shard.Operation;
import coterie.replication.shard.PendingCalls;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.RegisterReply;
import coterie.replication.transport.message.RegisterRequest;
import coterie.ring.NodeId;
import coterie.ring.Target;
import java.util.Deque;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Forwards a request for a strong key to the key's proposer. A write without a request id is
 * retried on another node only if the first certainly did not start it, because two proposers could
 * apply it twice.
 */
final class StrongForwardOperation extends Operation<StrongOutcome>
        implements PendingCalls.Asker<RegisterReply.ProposeReply> {

    /** How long it waits once all candidates were tried. */
    private static final long PAUSE_NANOS = 20_000_000L;

    /** How long a probe is waited for: so often as long as the node usually takes. */
    private static final int TIMEOUT_FACTOR = 4;

    private static final long MIN_TIMEOUT_NANOS = 100_000_000L;

    /** After so long a node that has a repeatable request is asked whether it is still there. */
    private static final long WATCH_NANOS = 250_000_000L;

    /** The proposer gives up earlier by this share of the time, so that its answer arrives. */
    private static final int RESPONSE_SHARE = 20;

    private final StrongRequest request;
    private final ProposerSelector selector;
    private final Deque<NodeId> candidates;
    private final Map<NodeId, ReplicaState> states = new TreeMap<>();

    /** How many nodes were handed the request and have neither answered nor rejected. */
    private int holders;

    /** How many nodes were given up, which voids their timers. */
    private int attempt;

    StrongForwardOperation(
            ShardContext shard,
            StrongRequest request,
            ProposerSelector selector,
            Deque<NodeId> candidates,
            Consumer<StrongOutcome> listener) {
        super(shard, request.timeoutNanos(), request.trace(), listener);
        this.request = request;
        this.selector = selector;
        this.candidates = candidates;
    }

    void start() {
        armDeadline();
        tryNext();
    }

    private void tryNext() {
        NodeId next = candidates.poll();
        if (next == null) {
            candidates.addAll(selector.candidates(request.key()));
            after(PAUSE_NANOS, this::tryNext);
        } else if (shard().latencies().wasJustHeard(next, shard().environment().nanos())) {
            handTo(next);
        } else {
            ifUp(next, () -> handTo(next));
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
        after(WATCH_NANOS, ofThisAttempt(() -> ifUp(node, () -> watch(node))));
    }

    /** Probes a node, because a request to a frozen one would wait until its deadline. */
    private void ifUp(NodeId node, Runnable next) {
        Runnable lost = ofThisAttempt(() -> lose(node, ReplicaState.UNREACHABLE));
        // The timeout grows with each attempt, or a distant node would never be found.
        long usual = TIMEOUT_FACTOR * shard().latencies().hedgeAfterNanos(node);
        Environment.Timer timeout = after(Math.max(MIN_TIMEOUT_NANOS * (attempt + 1), usual), lost);
        Runnable found = ofThisAttempt(next);
        probe(
                node,
                request.key(),
                isUp -> {
                    timeout.cancel();
                    (isUp ? found : lost).run();
                });
    }

    private Runnable ofThisAttempt(Runnable task) {
        int current = attempt;
        return () -> {
            if (current == attempt && !hasEnded()) {
                task.run();
            }
        };
    }

    private RegisterRequest.Propose request(long id) {
        int millis = remainingMillis();
        return new RegisterRequest.Propose(
                id,
                shard().epoch(),
                request.key(),
                request.action(),
                request.fence(),
                millis - millis / RESPONSE_SHARE,
                request.trace() != null);
    }

    private void lose(NodeId node, ReplicaState state) {
        tracer().heard(node, state);
        attempt++;
        forgetRequests();
        states.put(node, state);
        if (holders > 0 && !request.isRepeatable()) {
            finish(notMet());
        } else {
            tryNext();
        }
    }

    /** That this proposer did nothing says nothing of one that was given up before. */
    @Override
    public void answered(NodeId from, RegisterReply.ProposeReply reply) {
        holders--;
        if (reply.outcome() instanceof Failure.NotReady && !candidates.isEmpty()) {
            selector.avoid(from);
            lose(from, ReplicaState.NOT_READY);
            return;
        }
        tracer().heard(from, ReplicaState.OK);
        finish(reply.outcome() instanceof Failure && mayHaveBegun() ? notMet() : reply.outcome());
    }

    /** Nothing was begun there. */
    @Override
    public void rejected(NodeId from, PeerReply.Refused rejected) {
        holders--;
        boolean _ = shard().isToCome(from, rejected);
        lose(from, rejected.reason().state());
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
        return StrongPlacement.notMet(
                shard(),
                request.key(),
                states,
                mayHaveBegun() ? Failure.Outcome.UNKNOWN : Failure.Outcome.NOTHING_DONE);
    }
}

package coterie.features.strong;

import coterie.cluster.api.Failure;
import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.environment.Event;
import coterie.cluster.message.PeerReply;
import coterie.cluster.shard.Operation;
import coterie.cluster.shard.PeerMonitor;
import coterie.cluster.shard.PendingCalls;
import coterie.cluster.shard.ShardContext;
import coterie.features.strong.register.RegisterReply;
import coterie.features.strong.register.RegisterRequest;
import coterie.features.strong.replica.StrongPlacement;
import coterie.features.strong.transaction.TransactionCleanup;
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
        implements PendingCalls.ReplyHandler<RegisterReply.ProposeReply> {

    /** The pause before starting over once all candidates have been tried. */
    private static final long PAUSE_NANOS = 20_000_000L;

    /** The proposer's timeout is 5% shorter than this node's, so that its reply arrives in time. */
    private static final int RESPONSE_MARGIN_DIVISOR = 20;

    private final StrongRequest request;
    private final ProposerSelector selector;
    private final Deque<NodeId> candidates;
    private final Map<NodeId, ReplicaState> states = new TreeMap<>();

    /** The number of nodes that were sent the request, and have neither replied nor rejected it. */
    private int unansweredForwards;

    /**
     * The number of abandoned candidates. Incrementing it disables the timers of the previous
     * attempt.
     */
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
            schedule(PAUSE_NANOS, this::tryNext);
        } else if (shard().peers().hasJustReplied(next)) {
            forwardTo(next);
        } else if (isTransactionStep() && selector.isInOtherRegion(next)) {
            // Waiting for the probe would double the round trips. If the node is frozen, the
            // coordinator retries, and the unanswered probe then makes it choose another node.
            probe(next, _ -> {});
            forwardTo(next);
        } else {
            probeThenRun(next, attempt, () -> forwardTo(next));
        }
    }

    private boolean isTransactionStep() {
        return request.action() instanceof StrongRequest.PlaceIntent
                || request.action() instanceof StrongRequest.ResolveIntent
                || TransactionCleanup.isRecord(request.key());
    }

    private void forwardTo(NodeId node) {
        if (remainingNanos() == 0) {
            onDeadline(); // after a pause, a reply can precede the timer
            return;
        }
        if (!trySend(node, this::newRequest, this)) {
            abandonCandidate(node, ReplicaState.UNREACHABLE);
            return;
        }
        unansweredForwards++;
        tracer().recordRequest(Target.primary(node), "propose");
        states.put(node, ReplicaState.TIMEOUT);
        shard().recordEvent(Event.WRITE_FORWARDED);
        if (request.isIdempotent()) {
            probePeriodically(node);
        }
    }

    private void probePeriodically(NodeId node) {
        schedule(
                PeerMonitor.PROBE_INTERVAL_NANOS,
                ifStillCurrentAttempt(
                        () -> probeThenRun(node, attempt, () -> probePeriodically(node))));
    }

    /**
     * Probes a node, because a request to a frozen one would wait until its deadline.
     *
     * @param retries grows with each attempt, or a distant node would never respond in time
     */
    private void probeThenRun(NodeId node, int retries, Runnable task) {
        int current = attempt;
        probe(
                node,
                state -> {
                    if (current != attempt || hasEnded()) {
                        return;
                    }
                    if (state == ReplicaState.OK) {
                        task.run();
                    } else if (state == ReplicaState.TIMEOUT && retries > 0) {
                        probeThenRun(node, retries - 1, task);
                    } else {
                        abandonCandidate(node, ReplicaState.UNREACHABLE);
                    }
                });
    }

    private void probe(NodeId node, Consumer<ReplicaState> listener) {
        shard().peers().probe(node, shard().rings().partitionOf(request.key()), listener);
    }

    private Runnable ifStillCurrentAttempt(Runnable task) {
        int current = attempt;
        return () -> {
            if (current == attempt && !hasEnded()) {
                task.run();
            }
        };
    }

    private RegisterRequest.Propose newRequest(long id) {
        int millis = remainingMillis();
        return new RegisterRequest.Propose(
                id,
                shard().epoch(),
                request.key(),
                request.action(),
                request.fencingToken(),
                millis - millis / RESPONSE_MARGIN_DIVISOR,
                request.trace() != null);
    }

    private void abandonCandidate(NodeId node, ReplicaState state) {
        tracer().recordReply(node, state);
        attempt++;
        abandonRequests();
        states.put(node, state);
        if (unansweredForwards > 0 && !request.isIdempotent()) {
            finish(quorumFailure());
        } else {
            tryNext();
        }
    }

    /** Even if this proposer did nothing, a previously abandoned one may have applied the write. */
    @Override
    public void onReply(NodeId from, RegisterReply.ProposeReply reply) {
        unansweredForwards--;
        if (reply.outcome() instanceof Failure.NotReady && !candidates.isEmpty()) {
            selector.avoid(from);
            abandonCandidate(from, ReplicaState.NOT_READY);
            return;
        }
        // RegionTurns makes an intent yield in this way, which another proposer would defeat.
        if (reply.outcome() instanceof Failure.Overloaded
                && !(request.action() instanceof StrongRequest.PlaceIntent)
                && !candidates.isEmpty()) {
            abandonCandidate(from, ReplicaState.OVERLOADED);
            return;
        }
        tracer().recordReply(from, ReplicaState.OK);
        finish(
                reply.outcome() instanceof Failure && mayHaveBeenApplied()
                        ? quorumFailure()
                        : reply.outcome());
    }

    /** A node that rejects the request has not started it. */
    @Override
    public void onRejected(NodeId from, PeerReply.Refused rejected) {
        unansweredForwards--;
        boolean _ = shard().fetchRingIfNewer(from, rejected);
        abandonCandidate(from, rejected.reason().toReplicaState());
    }

    @Override
    public void onFailed(NodeId to, ReplicaState state) {
        abandonCandidate(to, state);
    }

    @Override
    protected void onDeadline() {
        shard().recordEvent(Event.REQUEST_TIMED_OUT);
        finish(quorumFailure());
    }

    private boolean mayHaveBeenApplied() {
        return unansweredForwards > 0 && !request.isRead();
    }

    private Failure quorumFailure() {
        return StrongPlacement.quorumFailure(
                shard(),
                request.key(),
                states,
                mayHaveBeenApplied() ? Failure.Outcome.UNKNOWN : Failure.Outcome.NOTHING_DONE);
    }
}

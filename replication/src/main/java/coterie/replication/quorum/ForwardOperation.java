package coterie.replication.quorum;

import coterie.replication.api.Failure;
import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.api.KeyWrite;
import coterie.replication.api.PutRequest;
import coterie.replication.api.QuorumSpec;
import coterie.replication.api.WriteOutcome;
import coterie.replication.shard.Event;
import coterie.replication.shard.Latencies;
import coterie.replication.shard.Operation;
import coterie.replication.shard.PendingCalls;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.WriteRequest;
import coterie.ring.NodeId;
import coterie.ring.PreferenceList;
import coterie.ring.Target;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;

/**
 * Forwards a client's write, in one hop, to a replica that can coordinate it.
 *
 * <p>The next replica is tried only if the previous one certainly did nothing, because a second
 * coordinator would create a second sibling of the same write. Once the write may have been
 * applied, the client is told that its outcome is unknown. If no replica accepts a sloppy write,
 * this node coordinates it as a fallback.
 *
 * <p>The fate of a write sent to a node that then falls silent is unknowable. So unless the first
 * replica was just heard from, all replicas are probed, and the first to respond gets the write.
 */
final class ForwardOperation extends Operation<WriteOutcome>
        implements PendingCalls.Asker<PeerReply.Forwarded> {

    private final Coordinator coordinator;
    private final PutRequest request;
    private final QuorumSpec terms;
    private final Deque<NodeId> candidates;
    private Round round;
    private boolean isProbing;
    private boolean isRingToCome;
    private Failure.Outcome outcome = Failure.Outcome.NOTHING_DONE;

    /**
     * @param list the key's preference list
     * @param candidates those of its primaries that may coordinate, in the order in which they are
     *     to be tried
     */
    ForwardOperation(
            Coordinator coordinator,
            PutRequest request,
            QuorumSpec terms,
            PreferenceList list,
            List<NodeId> candidates,
            Consumer<WriteOutcome> listener) {
        super(coordinator.shard(), request.timeoutNanos(), request.trace(), listener);
        this.coordinator = coordinator;
        this.request = request;
        this.terms = terms;
        this.round = Round.of(List.of(list), terms);
        this.candidates = new ArrayDeque<>(candidates);
    }

    void start() {
        armDeadline();
        tryNext();
    }

    private void tryNext() {
        NodeId next = candidates.peek();
        if (next == null) {
            if (!standIn()) {
                finish(round.notMet(outcome));
            }
        } else if (shard().latencies().wasJustHeard(next, shard().environment().nanos())) {
            handTo(next);
        } else {
            probeAll();
        }
    }

    private void handTo(NodeId node) {
        isProbing = false;
        candidates.remove(node);
        if (ask(node, this::forwarded, this)) {
            shard().happened(Event.WRITE_FORWARDED);
            tracer().asked(Target.primary(node), "coordinate");
            round = round.with(Target.primary(node), ReplicaState.PENDING);
            outcome = Failure.Outcome.UNKNOWN;
        } else {
            round = round.with(Target.primary(node), ReplicaState.UNREACHABLE);
            tryNext();
        }
    }

    private void probeAll() {
        isProbing = true;
        for (NodeId node : List.copyOf(candidates)) {
            probe(node, request.key(), isUp -> probed(node, isUp));
        }
        if (isProbing) {
            shard().happened(Event.FORWARD_PROBED);
            after(Latencies.MAX_SILENCE_NANOS, this::onSlowReplies);
        }
    }

    private void probed(NodeId node, boolean isUp) {
        if (!isProbing || !candidates.contains(node)) {
            return;
        }
        if (isUp) {
            handTo(node);
            return;
        }
        candidates.remove(node);
        round = round.with(Target.primary(node), ReplicaState.UNREACHABLE);
        if (candidates.isEmpty()) {
            isProbing = false;
            tryNext();
        }
    }

    /** Replicas that are merely slow are waited for: they know what a delete is to replace. */
    private void onSlowReplies() {
        boolean isSlow = candidates.stream().anyMatch(shard()::isInReach);
        if (isProbing && (isSlow || !standIn())) {
            after(Latencies.MAX_SILENCE_NANOS, this::onSlowReplies);
        }
    }

    /** No replica has the write: this node coordinates it where it may; false where not. */
    private boolean standIn() {
        // The proof for folding cannot tell when the running total in a hint has ended.
        boolean mayStandIn =
                !hasEnded()
                        && request.action() instanceof KeyWrite.Store
                        && coordinator.mayStandIn(request.key(), terms);
        if (mayStandIn) {
            end();
            coordinator.standIn(request.within(remainingNanos()), terms, listener());
        }
        return mayStandIn;
    }

    private WriteRequest.ForwardWrite forwarded(long id) {
        return new WriteRequest.ForwardWrite(
                id,
                shard().epoch(),
                request.key(),
                request.seen(),
                request.latestMillis(),
                request.action(),
                terms,
                remainingMillis(),
                request.trace() != null);
    }

    @Override
    public void answered(NodeId from, PeerReply.Forwarded reply) {
        tracer().heard(from, ReplicaState.OK);
        finish(reply.outcome());
    }

    @Override
    public void rejected(NodeId from, PeerReply.Refused rejected) {
        tracer().heard(from, rejected.reason().state());
        switch (rejected.reason()) {
            case OTHER_EPOCH -> rejectedByRing(shard().isToCome(from, rejected));
            case STORAGE_FAILED -> failed(from, ReplicaState.FAILED);
            default -> passOn(from, rejected.reason());
        }
    }

    /** The node did nothing: the write finds its way again by the ring that holds there. */
    private void rejectedByRing(boolean isToCome) {
        shard().happened(Event.FORWARD_TRIED_NEXT);
        outcome = Failure.Outcome.NOTHING_DONE;
        isRingToCome = isToCome;
        if (!isToCome) {
            restart();
        }
    }

    @Override
    protected void ringChanged() {
        if (isRingToCome) {
            restart();
        }
    }

    private void restart() {
        end();
        coordinator.put(request.within(remainingNanos()), terms, listener());
    }

    /** Surely nothing was done there: another one may coordinate it. */
    private void passOn(NodeId from, PeerReply.Reason reason) {
        shard().happened(Event.FORWARD_TRIED_NEXT);
        outcome = Failure.Outcome.NOTHING_DONE;
        round = round.with(Target.primary(from), reason.state());
        tryNext();
    }

    @Override
    public void failed(NodeId to, ReplicaState state) {
        round = round.with(Target.primary(to), state);
        tracer().heard(to, state);
        finish(round.notMet(Failure.Outcome.UNKNOWN));
    }

    @Override
    protected void expired() {
        shard().happened(Event.REQUEST_TIMED_OUT);
        round = round.late();
        finish(round.notMet(outcome));
    }
}

package coterie.replication.quorum;

import coterie.cluster.api.Failure;
import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.environment.Event;
import coterie.cluster.message.PeerReply;
import coterie.cluster.shard.Availability;
import coterie.cluster.shard.Operation;
import coterie.cluster.shard.PeerMonitor;
import coterie.cluster.shard.PendingCalls;
import coterie.replication.replica.WriteRequest;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.ring.PreferenceList;
import coterie.ring.Target;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the coordinator of a write, on the node that has received it.
 *
 * <p>The candidates are the key's primaries, the most available first. This node may be one of
 * them, or else the fallback that comes after all responsive ones. One candidate at a time makes a
 * {@link WriteAttempt}, which ends as <em>done</em>, <em>not applied</em> or <em>unknown</em>. Only
 * <em>not applied</em> continues with the next candidate, so a write never gets two dots.
 *
 * <p>A write that is sent to a frozen peer has an unknown outcome. To make that rare, a peer is
 * probed first, unless it has just replied. If the probe is late, the next candidate is probed too,
 * and the first to reply gets the write.
 */
final class WriteDispatch extends Operation<WriteOutcome>
        implements PendingCalls.ReplyHandler<WriteRequest.ForwardReply> {

    private final Coordinator coordinator;
    private final PeerMonitor peers;
    private final PutRequest request;
    private final QuorumSpec quorum;
    private final Epoch epoch;
    private final boolean isPrimary;
    private final List<NodeId> candidates;
    private final List<NodeId> probed = new ArrayList<>(0);
    private final List<NodeId> late = new ArrayList<>(0);
    private final Round round;
    private Stage stage = Stage.CHOOSING;
    private boolean mayFallBack;
    private boolean hasDeadline;
    private long storageTimeoutNanos;
    private @Nullable Failure lastFailure;

    private enum Stage {
        CHOOSING,
        AWAITING_RING,
        LOCAL_ATTEMPT,
        REMOTE_ATTEMPT
    }

    WriteDispatch(
            Coordinator coordinator,
            PutRequest request,
            QuorumSpec quorum,
            Consumer<WriteOutcome> listener) {
        super(coordinator.shard(), request.timeoutNanos(), request.trace(), listener);
        this.coordinator = coordinator;
        this.peers = shard().peers();
        this.request = request;
        this.quorum = quorum;
        this.epoch = shard().epoch();
        this.isPrimary = coordinator.isPrimary(request.key(), quorum);
        PreferenceList list = shard().placement().readList(request.key(), quorum);
        this.round = Round.of(List.of(list), quorum);
        this.candidates = peers.rank(list.primaries());
        if (isPrimary && !candidates.contains(shard().self())) {
            candidates.addFirst(shard().self());
        }
        this.mayFallBack =
                !isPrimary && WritePlan.mayCoordinateAsFallback(shard(), request, quorum);
        this.storageTimeoutNanos =
                Math.min(peers.storageBypassDelayNanos(), maxStorageTimeoutNanos());
    }

    /** Takes the next step, unless an attempt is running. */
    void advance() {
        if (!mayChoose()) {
            return;
        }
        NodeId next = nextCandidate();
        if (mayFallBack && !isAnyResponsive(candidates)) {
            mayFallBack = false;
            shard().recordEvent(Event.WRITE_COORDINATED_BY_FALLBACK);
            attemptLocally(new Target(shard().self(), round.primaries().getFirst()), 0);
        } else if (candidates.isEmpty() || (lastFailure != null && !isAnyResponsive(candidates))) {
            finish(notApplied());
        } else if (next != null && !next.equals(shard().self())) {
            contact(next);
        } else if (next != null && !isAnyResponsive(probed)) {
            candidates.remove(next);
            attemptLocally(Target.primary(next), nextStorageTimeoutNanos());
        }
    }

    private boolean mayChoose() {
        if (hasEnded() || stage != Stage.CHOOSING) {
            return false;
        }
        if (remainingNanos() == 0) {
            onDeadline();
        } else if (!epoch.equals(shard().epoch())) {
            restart();
        }
        return !hasEnded();
    }

    /** The first of the most available candidates that are not being probed. */
    private @Nullable NodeId nextCandidate() {
        NodeId best = null;
        for (NodeId node : candidates) {
            if (!probed.contains(node)
                    && (best == null || availabilityOf(node).isBetterThan(availabilityOf(best)))) {
                best = node;
            }
        }
        return best;
    }

    private Availability availabilityOf(NodeId node) {
        Availability availability = peers.availabilityOf(node);
        return availability == Availability.AVAILABLE && late.contains(node)
                ? Availability.DEGRADED
                : availability;
    }

    private boolean isAnyResponsive(List<NodeId> nodes) {
        return !nodes.isEmpty() && nodes.stream().anyMatch(shard()::isResponsive);
    }

    /**
     * How long the next attempt waits for its storage, or 0 for no limit. The time doubles after
     * each late attempt, so that a write also completes if all disks are slow.
     */
    private long nextStorageTimeoutNanos() {
        if (!quorum.isSloppy() && round.quorum().required() == round.quorum().n()) {
            return 0; // any other coordinator would wait for the same storage
        }
        for (NodeId other : candidates) {
            if (shard().canSendTo(other) && storageTimeoutNanos <= maxStorageTimeoutNanos()) {
                return storageTimeoutNanos;
            }
        }
        return 0;
    }

    private long maxStorageTimeoutNanos() {
        return PeerMonitor.fallbackDelayNanos(request.timeoutNanos());
    }

    private void attemptLocally(Target self, long storageWaitNanos) {
        stage = Stage.LOCAL_ATTEMPT;
        new WriteAttempt(
                        coordinator,
                        request.withTimeout(remainingNanos()),
                        quorum,
                        self,
                        storageWaitNanos,
                        outcome -> onOutcome(self.node(), outcome))
                .start();
    }

    private void contact(NodeId peer) {
        // The deadline is armed only when the first peer is contacted. Most writes contact none,
        // and their local attempt has its own timer.
        if (!hasDeadline) {
            hasDeadline = true;
            armDeadline();
        }
        if (peers.hasJustReplied(peer) || !shard().canSendTo(peer)) {
            forwardTo(peer);
            return;
        }
        if (!round.wasContacted(peer)) {
            shard().recordEvent(Event.FORWARD_PROBED);
        }
        round.setState(Target.primary(peer), ReplicaState.PENDING);
        probed.add(peer);
        peers.probe(
                peer, shard().rings().partitionOf(request.key()), state -> onProbed(peer, state));
        NodeId next = nextCandidate();
        if (next == null) {
            schedule(PeerMonitor.UNRESPONSIVE_AFTER_NANOS, this::advance);
        } else if (peers.isAvailable(next) && !late.contains(next)) {
            schedule(peers.hedgeDelayNanos(peer), this::advance);
        }
    }

    private void onProbed(NodeId peer, ReplicaState state) {
        probed.remove(peer);
        if (state == ReplicaState.TIMEOUT) {
            moveToEnd(peer);
            advance();
        } else if (mayChoose()) {
            forwardTo(peer);
        }
    }

    private void forwardTo(NodeId peer) {
        candidates.remove(peer);
        if (trySend(peer, this::forwardRequest, this)) {
            stage = Stage.REMOTE_ATTEMPT;
            shard().recordEvent(Event.WRITE_FORWARDED);
            tracer().recordRequest(Target.primary(peer), "coordinate");
            round.setState(Target.primary(peer), ReplicaState.PENDING);
        } else {
            round.setState(Target.primary(peer), ReplicaState.UNREACHABLE);
            advance();
        }
    }

    private WriteRequest.ForwardWrite forwardRequest(long id) {
        Long latestMillis = request.latestWriteMillis();
        if (isPrimary) {
            // This primary normally takes write times from its own clock. Passing the clock's time
            // along keeps the forwarded write ordered after this shard's earlier writes.
            latestMillis =
                    coordinator
                            .clock()
                            .minTimestamp(shard().environment().wallMillis(), latestMillis);
        }
        return new WriteRequest.ForwardWrite(
                id,
                shard().epoch(),
                request.key(),
                request.context(),
                latestMillis,
                request.action(),
                quorum,
                remainingMillis(),
                request.trace() != null,
                request.options(),
                (int) (nextStorageTimeoutNanos() / 1_000_000));
    }

    @Override
    public void onReply(NodeId from, WriteRequest.ForwardReply reply) {
        if (isPrimary
                && reply.outcome() instanceof WriteOutcome.Written(_, _, Long millis, _, _, _)
                && millis != null) {
            coordinator.clock().recordIssued(millis);
        }
        tracer().recordReply(
                        from,
                        Objects.requireNonNullElse(
                                reasonIfNotApplied(reply.outcome()), ReplicaState.OK));
        onOutcome(from, reply.outcome());
    }

    /**
     * @param outcome null if the attempt was withdrawn
     */
    private void onOutcome(NodeId node, @Nullable WriteOutcome outcome) {
        ReplicaState reason = reasonIfNotApplied(outcome);
        if (reason == null) {
            finish(outcome);
            return;
        }
        if (outcome instanceof Failure failure && reason != ReplicaState.FULL) {
            lastFailure = failure;
        }
        onNotApplied(node, reason);
    }

    /** Returns null if the attempt is done, or its outcome is unknown. */
    private static @Nullable ReplicaState reasonIfNotApplied(@Nullable WriteOutcome outcome) {
        return switch (outcome) {
            case null -> ReplicaState.TIMEOUT;
            case Failure.StorageFull _ -> ReplicaState.FULL;
            case Failure.Overloaded _ -> ReplicaState.OVERLOADED;
            case Failure.NotReady _ -> ReplicaState.NOT_READY;
            case Failure.NoLease _ -> ReplicaState.NO_LEASE;
            // The key may be lost, so the failure is final. The next candidate may not know of the
            // loss, and would hide it by applying the write.
            case Failure.QuorumNotMet failure when failure.mayHaveLostData() -> null;
            case Failure.QuorumNotMet failure
                    when failure.outcome() == Failure.Outcome.NOTHING_DONE ->
                    ReplicaState.FAILED;
            default -> null;
        };
    }

    @Override
    public void onRejected(NodeId from, PeerReply.Refused rejection) {
        ReplicaState reason = rejection.reason().toReplicaState();
        if (rejection.reason() == PeerReply.Reason.STORAGE_FAILED) {
            onFailed(from, reason);
            return;
        }
        tracer().recordReply(from, reason);
        if (rejection.reason() != PeerReply.Reason.OTHER_EPOCH) {
            onNotApplied(from, reason);
            return;
        }
        shard().recordEvent(Event.FORWARD_TRIED_NEXT);
        stage = Stage.AWAITING_RING;
        if (!shard().fetchRingIfNewer(from, rejection)) {
            restart();
        }
    }

    /**
     * Continues with the next candidate. Only a candidate that timed out is tried again later. One
     * that rejected the write is not, so under overload a write causes at most N attempts.
     */
    private void onNotApplied(NodeId node, ReplicaState reason) {
        if (stage == Stage.REMOTE_ATTEMPT) {
            shard().recordEvent(Event.FORWARD_TRIED_NEXT);
        }
        stage = Stage.CHOOSING;
        round.setState(Target.primary(node), reason);
        if (reason == ReplicaState.TIMEOUT) {
            storageTimeoutNanos = Math.min(2 * storageTimeoutNanos, request.timeoutNanos());
            moveToEnd(node);
        }
        // A full or overloaded primary still serves reads, so they would not ask the fallbacks.
        // This node must then not coordinate as a fallback, or reads would miss the write.
        mayFallBack &= reason != ReplicaState.FULL && reason != ReplicaState.OVERLOADED;
        advance();
    }

    private void moveToEnd(NodeId node) {
        candidates.remove(node);
        candidates.add(node);
        if (!late.contains(node)) {
            late.add(node);
        }
    }

    @Override
    public void onFailed(NodeId to, ReplicaState state) {
        tracer().recordReply(to, state);
        finish(round.withState(Target.primary(to), state).quorumNotMet(Failure.Outcome.UNKNOWN));
    }

    @Override
    protected void onRingChanged() {
        if (stage == Stage.CHOOSING || stage == Stage.AWAITING_RING) {
            restart();
        }
    }

    private void restart() {
        endWithoutResult();
        new WriteDispatch(coordinator, request.withTimeout(remainingNanos()), quorum, listener())
                .advance();
    }

    @Override
    protected void onDeadline() {
        if (stage != Stage.LOCAL_ATTEMPT) {
            shard().recordEvent(Event.REQUEST_TIMED_OUT);
            round.markPendingTimedOut();
            finish(
                    stage == Stage.REMOTE_ATTEMPT
                            ? round.quorumNotMet(Failure.Outcome.UNKNOWN)
                            : notApplied());
        }
    }

    private Failure notApplied() {
        return lastFailure == null ? round.notApplied() : lastFailure;
    }
}

package coterie.replication.quorum;

import coterie.replication.api.Failure;
import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.api.KeyWrite;
import coterie.replication.api.PutRequest;
import coterie.replication.api.QuorumSpec;
import coterie.replication.api.WriteOutcome;
import coterie.replication.shard.Event;
import coterie.replication.shard.Operation;
import coterie.replication.shard.PeerLatencies;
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
import org.jspecify.annotations.Nullable;

/**
 * Forwards a client's write, in one hop, to a replica that can coordinate it.
 *
 * <p>The next replica is tried only if the previous one certainly did not apply the write, because
 * a second coordinator would create a second sibling of the same write. Once the write may have
 * been applied, the client is told that its outcome is unknown. If no replica accepts a sloppy
 * write, this node coordinates it as a fallback.
 *
 * <p>A write sent to a node that never replies has an unknown outcome. To make that rare, all
 * replicas are probed unless the first one has replied very recently, and the first to respond gets
 * the write. Unhealthy replicas are left out while there are others.
 *
 * <p>A replica whose storage is late returns the write, and goes to the end of the line. Each
 * refusal doubles the time that the next replica must wait before it refuses, so a write also
 * completes if all disks are slow.
 */
final class ForwardOperation extends Operation<WriteOutcome>
        implements PendingCalls.ReplyHandler<PeerReply.ForwardReply> {

    private static final int FIRST_REFUSAL_MILLIS = 25;
    private static final int MAX_REFUSALS = 6;

    private final Coordinator coordinator;
    private final PutRequest request;
    private final QuorumSpec quorum;
    private final Deque<NodeId> candidates;
    private Round round;
    private boolean isProbing;
    private int refusals;
    private @Nullable NodeId lastToRefuse;
    private Failure.@Nullable NoLease leaseFailure;
    private boolean isAwaitingNewerRing;
    private Failure.Outcome outcomeOnFailure = Failure.Outcome.NOTHING_DONE;

    /**
     * @param preferenceList the key's preference list
     * @param candidates the primaries that may coordinate, in the order in which to try them
     */
    ForwardOperation(
            Coordinator coordinator,
            PutRequest request,
            QuorumSpec quorum,
            PreferenceList preferenceList,
            List<NodeId> candidates,
            Consumer<WriteOutcome> listener) {
        super(coordinator.shard(), request.timeoutNanos(), request.trace(), listener);
        this.coordinator = coordinator;
        this.request = request;
        this.quorum = quorum;
        this.round = Round.of(List.of(preferenceList), quorum);
        this.candidates = new ArrayDeque<>(candidates);
    }

    void start() {
        armDeadline();
        tryNextReplica();
    }

    private void tryNextReplica() {
        List<NodeId> preferred = preferredCandidates();
        if (preferred.isEmpty()) {
            if (!tryCoordinateAsFallback()) {
                finish(leaseFailure == null ? round.quorumNotMet(outcomeOnFailure) : leaseFailure);
            }
        } else if (shard().latencies()
                .hasRepliedRecently(preferred.getFirst(), shard().environment().nanos())) {
            forwardTo(preferred.getFirst());
        } else {
            probeAll(preferred);
        }
    }

    private List<NodeId> preferredCandidates() {
        List<NodeId> preferred =
                candidates.stream()
                        .filter(node -> shard().isHealthy(node) && !node.equals(lastToRefuse))
                        .toList();
        return preferred.isEmpty() ? List.copyOf(candidates) : preferred;
    }

    private void forwardTo(NodeId node) {
        isProbing = false;
        candidates.remove(node);
        if (trySend(node, this::forwardRequest, this)) {
            shard().recordEvent(Event.WRITE_FORWARDED);
            tracer().recordRequest(Target.primary(node), "coordinate");
            round = round.withState(Target.primary(node), ReplicaState.PENDING);
            outcomeOnFailure = Failure.Outcome.UNKNOWN;
        } else {
            round = round.withState(Target.primary(node), ReplicaState.UNREACHABLE);
            tryNextReplica();
        }
    }

    private void probeAll(List<NodeId> nodes) {
        isProbing = true;
        // A probe from an earlier attempt says nothing about now.
        abandonRequests();
        nodes.forEach(this::probe);
        if (isProbing) {
            shard().recordEvent(Event.FORWARD_PROBED);
            schedule(PeerLatencies.UNRESPONSIVE_AFTER_NANOS, this::onSlowReplies);
            if (!nodes.containsAll(candidates)) {
                schedule(
                        shard().latencies().stallThresholdNanos(nodes.getFirst()),
                        () -> List.copyOf(candidates).forEach(this::probe));
            }
        }
    }

    private void probe(NodeId node) {
        if (isProbing) {
            probe(node, request.key(), isUp -> onProbeResult(node, isUp));
        }
    }

    private void onProbeResult(NodeId node, boolean isUp) {
        if (!isProbing || !candidates.contains(node)) {
            return;
        }
        if (isUp) {
            forwardTo(node);
            return;
        }
        candidates.remove(node);
        round = round.withState(Target.primary(node), ReplicaState.UNREACHABLE);
        if (candidates.isEmpty()) {
            isProbing = false;
            tryNextReplica();
        }
    }

    /**
     * Keeps waiting for replicas that are only slow, because a fallback does not have the values
     * that a delete must replace.
     */
    private void onSlowReplies() {
        boolean hasResponsiveCandidate = candidates.stream().anyMatch(shard()::isResponsive);
        if (isProbing && !hasResponsiveCandidate && coordinator.isPrimary(request.key(), quorum)) {
            // The write returns to this node's own storage, however slow.
            finish(round.quorumNotMet(outcomeOnFailure));
        } else if (isProbing && (hasResponsiveCandidate || !tryCoordinateAsFallback())) {
            schedule(PeerLatencies.UNRESPONSIVE_AFTER_NANOS, this::onSlowReplies);
        }
    }

    /**
     * Coordinates the write on this node as a fallback, or returns false if that is not allowed. No
     * replica may have accepted the write.
     */
    private boolean tryCoordinateAsFallback() {
        // Map updates are excluded: counter folding cannot tell
        // when a running total in a hint is final.
        boolean canCoordinate =
                !hasEnded()
                        && !(request.action() instanceof KeyWrite.UpdateMap)
                        && !(request.action() instanceof KeyWrite.Restore)
                        && coordinator.canCoordinateAsFallback(request.key(), quorum);
        if (canCoordinate) {
            endWithoutResult();
            coordinator.coordinateAsFallback(
                    request.withTimeout(remainingNanos()), quorum, listener());
        }
        return canCoordinate;
    }

    private WriteRequest.ForwardWrite forwardRequest(long id) {
        return new WriteRequest.ForwardWrite(
                id,
                shard().epoch(),
                request.key(),
                request.context(),
                request.latestWriteMillis(),
                request.action(),
                quorum,
                remainingMillis(),
                request.trace() != null,
                request.overwrites(),
                refuseAfterMillis());
    }

    private int refuseAfterMillis() {
        return refusals < MAX_REFUSALS && candidates.stream().anyMatch(shard()::canCoordinate)
                ? FIRST_REFUSAL_MILLIS << refusals
                : 0;
    }

    @Override
    public void onReply(NodeId from, PeerReply.ForwardReply reply) {
        if (reply.outcome() instanceof Failure.NoLease failure) {
            leaseFailure = failure;
            tracer().recordReply(from, ReplicaState.NO_LEASE);
            skipReplica(from, PeerReply.Reason.NOT_READY);
        } else {
            tracer().recordReply(from, ReplicaState.OK);
            finish(reply.outcome());
        }
    }

    @Override
    public void onRejected(NodeId from, PeerReply.Refused rejection) {
        tracer().recordReply(from, rejection.reason().toReplicaState());
        switch (rejection.reason()) {
            case OTHER_EPOCH -> onEpochMismatch(shard().fetchRingIfNewer(from, rejection));
            case EXPIRED -> {
                if (refusals++ < MAX_REFUSALS) {
                    lastToRefuse = from;
                    candidates.add(from);
                }
                skipReplica(from, rejection.reason());
            }
            case STORAGE_FAILED -> onFailed(from, ReplicaState.FAILED);
            default -> skipReplica(from, rejection.reason());
        }
    }

    /**
     * The peer did not apply the write. Routes it again, after fetching the peer's ring if that is
     * newer.
     */
    private void onEpochMismatch(boolean peerHasNewerRing) {
        shard().recordEvent(Event.FORWARD_TRIED_NEXT);
        outcomeOnFailure = Failure.Outcome.NOTHING_DONE;
        isAwaitingNewerRing = peerHasNewerRing;
        if (!peerHasNewerRing) {
            restart();
        }
    }

    @Override
    protected void onRingChanged() {
        if (isAwaitingNewerRing) {
            restart();
        }
    }

    private void restart() {
        endWithoutResult();
        coordinator.put(request.withTimeout(remainingNanos()), quorum, listener());
    }

    /** The replica certainly did not apply the write, so the next one may coordinate it. */
    private void skipReplica(NodeId from, PeerReply.Reason reason) {
        shard().recordEvent(Event.FORWARD_TRIED_NEXT);
        outcomeOnFailure = Failure.Outcome.NOTHING_DONE;
        round = round.withState(Target.primary(from), reason.toReplicaState());
        tryNextReplica();
    }

    @Override
    public void onFailed(NodeId to, ReplicaState state) {
        round = round.withState(Target.primary(to), state);
        tracer().recordReply(to, state);
        finish(round.quorumNotMet(Failure.Outcome.UNKNOWN));
    }

    @Override
    protected void onDeadline() {
        shard().recordEvent(Event.REQUEST_TIMED_OUT);
        round = round.markPendingTimedOut();
        finish(round.quorumNotMet(outcomeOnFailure));
    }
}

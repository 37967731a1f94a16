package coterie.replication.quorum;

import coterie.replication.api.Failure;
import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.api.GetRequest;
import coterie.replication.api.Quorum;
import coterie.replication.api.QuorumReceipt;
import coterie.replication.api.QuorumSpec;
import coterie.replication.api.ReadOutcome;
import coterie.replication.quorum.replica.Replica;
import coterie.replication.shard.Event;
import coterie.replication.shard.Operation;
import coterie.replication.shard.PeerMonitor;
import coterie.replication.shard.PendingCalls;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerRequest;
import coterie.ring.NodeId;
import coterie.ring.PreferenceList;
import coterie.ring.Target;
import coterie.storage.ReplicatedRecord;
import coterie.storage.version.CausalContext;
import coterie.storage.version.DivergedException;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Coordinates a client's read. It queries R primaries, and another if one is slow or fails, and
 * returns the merge of their records. In a sloppy quorum, a fallback replaces a primary that is
 * unreachable or silent for too long.
 *
 * <p>If the quorum is a majority of primaries and the replies differ, the merge is written back to
 * R primaries before the response. No later majority read can then miss it (Attiya, Bar-Noy and
 * Dolev, "Sharing Memory Robustly in Message-Passing Systems", JACM 1995). A strict read with any R
 * also writes back if a joining node has replied. Otherwise stale replicas are repaired after the
 * response.
 */
final class ReadOperation extends Operation<ReadOutcome>
        implements PendingCalls.ReplyHandler<PeerReply.ReadReply> {

    private final Replica replica;
    private final GetRequest request;
    private final QuorumSpec quorum;
    private final List<NodeId> rankedPrimaries;
    private final ReadReplies replies = new ReadReplies();
    private final List<NodeId> emptyFallbacks = new ArrayList<>(0);
    private final List<NodeId> primariesWithLoss = new ArrayList<>(0);
    private boolean ignoresLoss;
    private Round round;
    private int wantedReplies;
    private Stage stage = Stage.GATHERING;
    private @Nullable BiConsumer<Siblings, Failure> onQuorumMissed;

    private enum Stage {
        GATHERING,
        WRITING_BACK,
        /** The client has its response. Later replies are used only for read repair. */
        RESPONDED
    }

    /**
     * @param replica the local replica
     */
    ReadOperation(
            ShardContext shard,
            Replica replica,
            GetRequest request,
            QuorumSpec quorum,
            Consumer<ReadOutcome> listener) {
        super(shard, request.timeoutNanos(), request.trace(), listener);
        this.replica = replica;
        this.request = request;
        this.quorum = quorum;
        PreferenceList list = shard.placement().readList(request.key(), quorum);
        this.round = Round.of(List.of(list), quorum);
        this.rankedPrimaries = shard.peers().rank(round.primaries());
        this.wantedReplies = round.quorum().required();
    }

    /**
     * Reads the values that a write is about to replace, which need no write-back.
     *
     * @param onMissed receives the merge of all replies if too few are from primaries, instead of
     *     the listener
     */
    void startBeforeWrite(BiConsumer<Siblings, Failure> onMissed) {
        onQuorumMissed = onMissed;
        startIgnoringLoss();
    }

    /** Like {@link #startBeforeWrite}, but the result has {@link Siblings#onlyExpiryMarkers}. */
    void startForMarkers(BiConsumer<Siblings, Failure> onMissed) {
        replies.keepOnlyMarkers();
        startBeforeWrite(onMissed);
    }

    /** Reads a lost key as absent, so that a write can replace it. */
    void startIgnoringLoss() {
        ignoresLoss = true;
        start();
    }

    void start() {
        advance();
        if (!hasEnded()) {
            armDeadline();
            scheduleHedge();
            if (quorum.isSloppy()) {
                schedule(
                        PeerMonitor.fallbackDelayNanos(request.timeoutNanos()),
                        this::onSlowReplies);
            }
        }
    }

    /**
     * Restarts the read on the new ring with the remaining timeout, unless it has already
     * responded.
     */
    @Override
    protected void onRingChanged() {
        if (stage != Stage.RESPONDED) {
            shard().recordEvent(Event.REPLANNED);
            endWithoutResult();
            GetRequest retry = request.withTimeout(remainingNanos());
            ReadOperation restarted =
                    new ReadOperation(shard(), replica, retry, quorum, listener());
            restarted.onQuorumMissed = onQuorumMissed;
            restarted.ignoresLoss = ignoresLoss;
            if (replies.keepsOnlyMarkers()) {
                restarted.replies.keepOnlyMarkers();
            }
            restarted.start();
        }
    }

    /**
     * Sends reads until enough replies are received or pending. A joint quorum, which spans several
     * values of N, queries all its replicas.
     */
    private void sendReads() {
        while (stage == Stage.GATHERING
                && (round.isJointQuorum() || round.receivedOrPendingCount() < wantedReplies)) {
            Target target = nextTarget();
            if (target == null) {
                return;
            }
            sendRead(target);
        }
    }

    /**
     * Returns the next node to query, or null if none remains. A sloppy read prefers responsive
     * primaries, then fallbacks for unresponsive or failed primaries, and finally the unresponsive
     * primaries.
     */
    private @Nullable Target nextTarget() {
        for (NodeId primary : rankedPrimaries) {
            boolean isEligible = !quorum.isSloppy() || shard().isResponsive(primary);
            if (isEligible && !round.wasContacted(primary)) {
                return Target.primary(primary);
            }
        }
        for (NodeId primary : round.primariesNeedingFallback()) {
            Target fallback = round.nextFallbackFor(primary, shard()::isResponsive);
            if (fallback != null) {
                return fallback;
            }
        }
        for (NodeId primary : rankedPrimaries) {
            if (!round.wasContacted(primary)) {
                return Target.primary(primary);
            }
        }
        return null;
    }

    private void sendRead(Target target) {
        NodeId node = target.node();
        tracer().recordRequest(target, "read");
        round = round.withState(target, ReplicaState.PENDING);
        if (node.equals(shard().self())) {
            replica.read(readRequest(0, target), this::onLocalReply);
        } else if (!trySend(node, id -> readRequest(id, target), this)) {
            recordState(node, ReplicaState.UNREACHABLE);
        }
        if (!target.isPrimary()) {
            shard().recordEvent(Event.READ_FELL_BACK);
        }
    }

    private PeerRequest.Read readRequest(long id, Target target) {
        return new PeerRequest.Read(
                id,
                shard().epoch(),
                request.key(),
                round.maxReplicaCount(),
                round.quorum().required(),
                !target.isPrimary(),
                replies.knownDigest(request.key()),
                // The whole local record provides the digest for older nodes.
                replies.keepsOnlyMarkers() && !target.node().equals(shard().self()));
    }

    private void scheduleHedge() {
        NodeId slowest = rankedPrimaries.getFirst();
        for (NodeId primary : rankedPrimaries) {
            if (!round.wasContacted(primary)) {
                schedule(shard().peers().hedgeDelayNanos(slowest), this::hedge);
                return;
            }
            slowest = primary;
        }
    }

    private void hedge() {
        if (stage == Stage.GATHERING) {
            shard().recordEvent(Event.READ_HEDGED);
            tracer().recordAction(shard().self(), "hedge");
            wantedReplies++;
            advance();
            scheduleHedge();
        }
    }

    /** Queries other nodes in place of those that have not replied. Late replies still count. */
    private void onSlowReplies() {
        if (stage == Stage.GATHERING) {
            round = round.markPendingTimedOut();
            pollWhileGathering();
        }
    }

    /**
     * Polls, because the failure detector does not notify this operation when an awaited primary
     * becomes unreachable.
     */
    private void pollWhileGathering() {
        if (stage == Stage.GATHERING) {
            schedule(
                    PeerMonitor.fallbackDelayNanos(request.timeoutNanos()),
                    this::pollWhileGathering);
            advance();
        }
    }

    private void onLocalReply(PeerReply.ReadReply reply) {
        if (!hasEnded()) {
            onReply(shard().self(), reply);
        }
    }

    @Override
    public void onRejected(NodeId from, PeerReply.Refused rejection) {
        if (!shard().fetchRingIfNewer(from, rejection)) {
            onFailed(from, rejection.reason().toReplicaState());
        }
    }

    @Override
    public void onReply(NodeId from, PeerReply.ReadReply reply) {
        if (reply.matchesDigest() && replies.isEmpty()) {
            onFailed(from, ReplicaState.FAILED);
            return;
        }
        boolean isFirstReply = stage == Stage.GATHERING && replies.isEmpty();
        if (isFirstReply && !hasMemoryFor(reply.record().siblings().heapBytes())) {
            shard().recordEvent(Event.REQUEST_SHED);
            endWithoutResult(); // do not wait for late replies
            respond(Failure.Overloaded.OVERLOADED);
            return;
        }
        try {
            replies.add(round.targetOf(from), reply);
            reserveMemory(replies.merged().heapBytes());
        } catch (DivergedException _) {
            shard().recordEvent(Event.REPLICAS_DIVERGED);
            onFailed(from, ReplicaState.FAILED);
            return;
        }
        if (!reply.verified()) {
            shard().recordEvent(Event.REPLICA_UNVERIFIED);
            shard().peers().markStale(from);
        }
        if (!round.targetOf(from).isPrimary()
                && !reply.matchesDigest()
                && reply.record().siblings().context().isEmpty()) {
            emptyFallbacks.add(from);
        }
        if (reply.isLost() && !ignoresLoss && round.targetOf(from).isPrimary()) {
            primariesWithLoss.add(from);
        }
        recordState(from, reply.verified() ? ReplicaState.OK : ReplicaState.UNVERIFIED);
        advance();
    }

    @Override
    public void onFailed(NodeId to, ReplicaState state) {
        recordState(to, state);
        advance();
    }

    private void recordState(NodeId node, ReplicaState state) {
        round = round.withState(node, state);
        tracer().recordReply(node, state);
    }

    private void advance() {
        if (stage == Stage.GATHERING) {
            if (isClientContextUncovered() && wantedReplies < round.quorum().n()) {
                shard().recordEvent(Event.READ_WAITED_FOR_CONTEXT);
                wantedReplies = round.quorum().n();
            }
            sendReads();
            for (NodeId primary : awaitedPrimaries()) {
                if (stage == Stage.GATHERING && !round.wasContacted(primary)) {
                    sendRead(Target.primary(primary));
                }
            }
        }
        switch (stage) {
            case GATHERING -> {
                switch (progress()) {
                    case PENDING -> {}
                    case IMPOSSIBLE -> {
                        if (onQuorumMissed == null || round.awaitedTargets().isEmpty()) {
                            fail(Event.QUORUM_IMPOSSIBLE);
                        }
                    }
                    case MET -> {
                        if (awaitedPrimaries().isEmpty()) {
                            onQuorumMet();
                        }
                    }
                }
            }
            case WRITING_BACK -> {}
            case RESPONDED -> repairUnlessAwaitingReplies();
        }
    }

    /** A fallback knows nothing of the writes that only the primaries have received. */
    private boolean lacksPrimariesForWrite() {
        return onQuorumMissed != null
                && round.progress() == QuorumProgress.MET
                && !round.hasEnoughPrimaries();
    }

    private boolean hasFoundOnlyLoss() {
        return !primariesWithLoss.isEmpty() && replies.merged().context().isEmpty();
    }

    private boolean dependsOnEmptyFallback() {
        Round without = round;
        for (NodeId fallback : emptyFallbacks) {
            without = without.withState(fallback, ReplicaState.FAILED);
        }
        return !emptyFallbacks.isEmpty() && without.progress() != QuorumProgress.MET;
    }

    /** The reachable primaries that have yet to respond, if fallbacks cannot replace them. */
    private List<NodeId> awaitedPrimaries() {
        if (!dependsOnEmptyFallback() && !lacksPrimariesForWrite() && !hasFoundOnlyLoss()) {
            return List.of();
        }
        List<Target> pendingTargets = round.awaitedTargets();
        return rankedPrimaries.stream()
                .filter(primary ->
                        !round.wasContacted(primary)
                                || pendingTargets.contains(Target.primary(primary)))
                .filter(shard()::isReachable)
                .toList();
    }

    /** Whether the quorum is met, but the merged replies do not cover the client's context. */
    private boolean isClientContextUncovered() {
        CausalContext clientContext = request.minContext();
        return clientContext != null
                && round.progress() == QuorumProgress.MET
                && !replies.merged().context().covers(clientContext);
    }

    /**
     * A read with a context fails if the replies do not cover it, even if they are all empty: the
     * write may be in a hint. {@link ClusterContextRead} then finds out whether it was purged
     * instead.
     */
    private QuorumProgress progress() {
        if (!isClientContextUncovered()) {
            return round.progress();
        }
        return round.isComplete() ? QuorumProgress.IMPOSSIBLE : QuorumProgress.PENDING;
    }

    private void onQuorumMet() {
        if (lacksPrimariesForWrite() || hasFoundOnlyLoss()) {
            fail(Event.QUORUM_IMPOSSIBLE);
            return;
        }
        Siblings merged = replies.merged();
        QuorumReceipt receipt = round.receipt(shard().self(), shard().epoch());
        boolean mustBeMonotonic = round.quorum().isStrictMajority() || dependsOnJoiningNode();
        if (!mustBeMonotonic || onQuorumMissed != null || isStoredOnQuorum(merged)) {
            respondWithSiblings(merged, receipt);
            return;
        }
        stage = Stage.WRITING_BACK;
        shard().recordEvent(Event.READ_WROTE_BACK);
        new WriteBack(
                        shard(),
                        request,
                        replies,
                        quorum.forWriteBack(),
                        remainingNanos(),
                        failure -> {
                            if (failure == null) {
                                respondWithSiblings(merged, receipt);
                            } else {
                                respond(failure);
                            }
                        })
                .start();
    }

    private void respondWithSiblings(Siblings merged, QuorumReceipt receipt) {
        // A range read of a sloppy bucket queries only primaries, but needs no lease either.
        if (request.kind() == Quorum.Kind.SLOPPY || shard().mayServe(quorum.kind())) {
            respond(new ReadOutcome.Read(merged, receipt));
        } else {
            shard().recordEvent(Event.LEASE_MISSING);
            respond(new Failure.NoLease(shard().self()));
        }
    }

    /**
     * A strict read must not return a value that only a joining node holds, because the value is
     * lost if the join is cancelled.
     */
    private boolean dependsOnJoiningNode() {
        NodeId joiningNode = shard().rings().metadata().membership().joiningNode();
        return joiningNode != null && !quorum.isSloppy() && replies.hasReplied(joiningNode);
    }

    /** Whether every later quorum read will find the siblings, in any active ring. */
    private boolean isStoredOnQuorum(Siblings merged) {
        boolean hasSingleRing = shard().placement().writeLists(request.key(), quorum).size() == 1;
        return replies.stalePrimaries(merged).isEmpty()
                && (hasSingleRing || merged.context().isEmpty());
    }

    private void fail(Event cause) {
        if (hasFoundOnlyLoss()) {
            primariesWithLoss.forEach(node -> recordState(node, ReplicaState.DATA_LOST));
        }
        if (onQuorumMissed == null) {
            shard().recordEvent(cause);
            respond(round.quorumNotMet(Failure.Outcome.NOTHING_DONE));
        } else {
            stage = Stage.RESPONDED;
            endWithoutResult();
            onQuorumMissed.accept(
                    replies.merged(), round.quorumNotMet(Failure.Outcome.NOTHING_DONE));
        }
    }

    @Override
    protected void onDeadline() {
        switch (stage) {
            case GATHERING -> {
                round = round.markPendingTimedOut();
                if (progress() == QuorumProgress.MET) {
                    onQuorumMet();
                } else {
                    fail(Event.REQUEST_TIMED_OUT);
                }
            }
            case WRITING_BACK -> {}
            case RESPONDED -> endAndRepair();
        }
    }

    private void respond(ReadOutcome outcome) {
        stage = Stage.RESPONDED;
        if (onQuorumMissed != null && !hasEnded()) {
            endWithoutResult(); // the write repairs the replicas
        }
        listener().accept(outcome);
        repairUnlessAwaitingReplies();
    }

    /**
     * Waits for late replies if memory limits allow, because they may reveal more stale replicas.
     */
    private void repairUnlessAwaitingReplies() {
        boolean expectsLateReplies = !round.awaitedTargets().isEmpty() && remainingNanos() > 0;
        if (!hasEnded()
                && (!expectsLateReplies || !shard().activeOperations().tryAwaitLateReplies(this))) {
            endAndRepair();
        }
    }

    private void endAndRepair() {
        endWithoutResult();
        shard().activeOperations().stopAwaitingLateReplies(this);
        Siblings merged = replies.merged();
        List<NodeId> stalePrimaries = replies.stalePrimaries(merged);
        if (round.isJointQuorum()) {
            // Nodes that are primaries only under an earlier N are not repaired.
            stalePrimaries.retainAll(round.primaries().subList(0, round.quorum().n()));
        }
        if (!stalePrimaries.isEmpty() && !shard().activeOperations().readRepairLimiter().isFull()) {
            int replicaCount = Math.max(replies.replicaCount(), round.quorum().n());
            new ReadRepair(shard(), request.key())
                    .start(stalePrimaries, new ReplicatedRecord(merged, replicaCount));
        }
    }
}

package coterie.replication.quorum;

import coterie.replication.api.BucketProperties;
import coterie.replication.api.Failure;
import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.api.Health;
import coterie.replication.api.KeyWrite;
import coterie.replication.api.PutRequest;
import coterie.replication.api.QuorumSpec;
import coterie.replication.api.WriteOutcome;
import coterie.replication.shard.Environment;
import coterie.replication.shard.Event;
import coterie.replication.shard.PeerLatencies;
import coterie.replication.shard.ReplicationOperation;
import coterie.ring.NodeId;
import coterie.ring.Target;
import coterie.storage.Change;
import coterie.storage.CommitStep;
import coterie.storage.CoordinatedWrite;
import coterie.storage.HybridClock;
import coterie.storage.ReplicatedRecord;
import coterie.storage.Slot;
import coterie.storage.StoreWriteAsHint;
import coterie.storage.Update;
import coterie.storage.UpdateListener;
import coterie.storage.UpdateOutcome;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Coordinates a client's write. It runs on a replica, or in a sloppy quorum on a fallback if no
 * replica was reachable.
 *
 * <p>The node merges the write and creates its dot. It sends the merged record to the other
 * primaries while its own disk syncs, so a write that waits for all of them has the latency of one
 * sync rather than two. In a sloppy quorum, a fallback replaces an unreachable or unresponsive
 * primary, and stores the record as a hint. The client gets its response after W acknowledgements,
 * as counted by {@link Round}. This node stores a hint for each primary that ends up with neither
 * the record nor a fallback.
 *
 * <p>With several regions, the replicas outside the request's preference list get the record too,
 * or else a hint. The client never waits for them.
 */
final class WriteOperation extends ReplicationOperation<WriteOutcome> implements UpdateListener {

    private final Coordinator coordinator;
    private final PutRequest request;
    private final Target self;
    private final QuorumSpec quorum;
    private final boolean isLastWriteWins;
    private final @Nullable WriteRedirect redirect;
    private final List<NodeId> hintedPrimaries = new ArrayList<>(0);
    private Round round;
    private CausalContext responseContext = CausalContext.EMPTY;

    /** Null until the local storage has applied the write. */
    private @Nullable WritePayload payload;

    private @Nullable Long latestMillis;

    private boolean hasResponded;
    private Environment.@Nullable Timer slowDiskTimer;
    private long sentNanos;
    private boolean hasPeerAcknowledged;

    /**
     * @param self this node, as a primary or as the fallback for one
     */
    WriteOperation(
            Coordinator coordinator,
            PutRequest request,
            Target self,
            QuorumSpec quorum,
            LateStoragePolicy ifLate,
            Consumer<WriteOutcome> listener) {
        super(
                coordinator.shard(),
                request.key(),
                request.timeoutNanos(),
                request.trace(),
                listener);
        this.coordinator = coordinator;
        this.request = request;
        this.self = self;
        this.quorum = quorum;
        this.isLastWriteWins =
                !(request.action() instanceof KeyWrite.UpdateMap)
                        && shard().rings().bucketProperties(key().bucket()).conflict()
                                == BucketProperties.Conflict.LAST_WRITE_WINS;
        this.redirect =
                ifLate.equals(LateStoragePolicy.WAIT)
                        ? null
                        : new WriteRedirect(coordinator, request, quorum, ifLate, listener);
        this.round = WritePlan.of(shard(), key(), quorum, self);
    }

    /** Starts a touch, or on a primary the update of a map. */
    void start(Update update, Siblings readSiblings) {
        prepare();
        reserveMemory(readSiblings.heapBytes());
        store(update);
    }

    private void prepare() {
        armDeadline();
        for (Target target : round.awaitedTargets()) {
            boolean isUnavailablePrimary =
                    target.isPrimary() && !WritePlan.isAvailable(shard(), target.node());
            if (isUnavailablePrimary && shard().areHintsEnabled()) {
                hintedPrimaries.add(target.node());
            }
        }
    }

    /** Starts a put or a delete. */
    void start(Value value) {
        prepare();
        long wallMillis = shard().environment().wallMillis();
        if (isLastWriteWins) {
            storeLastWriteWins(value, wallMillis);
        } else {
            store(value, request.context(), wallMillis);
        }
    }

    /**
     * Replaces every value of the key on this node, with a later timestamp. A fallback first reads
     * its hints for all primaries, because the latest write may be in the hint for a different
     * primary.
     */
    private void storeLastWriteWins(Value value, long wallMillis) {
        if (self.isPrimary()) {
            storeLastWriteWins(value, Siblings.NONE, wallMillis);
        } else {
            shard().engine()
                    .readWithHints(
                            key(),
                            current -> {
                                if (!hasEnded()) {
                                    storeLastWriteWins(value, current.siblings(), wallMillis);
                                }
                            });
        }
    }

    /**
     * @param hintedSiblings values to replace in addition to those in the record being written
     */
    private void storeLastWriteWins(Value value, Siblings hintedSiblings, long wallMillis) {
        CausalContext context = request.context();
        if (!hintedSiblings.context().isEmpty()) {
            context =
                    context == null
                            ? hintedSiblings.context()
                            : hintedSiblings.context().join(context);
        }
        Sibling latestSibling = hintedSiblings.lastWritten();
        long minimumMillis =
                coordinator.clock().minTimestamp(wallMillis, request.latestWriteMillis());
        store(
                value,
                context,
                latestSibling == null
                        ? minimumMillis
                        : Math.max(
                                minimumMillis, HybridClock.after(latestSibling.writtenAtMillis())));
    }

    private void store(Value value, @Nullable CausalContext context, long timestampMillis) {
        CoordinatedWrite write =
                new CoordinatedWrite(
                        context,
                        value,
                        timestampMillis,
                        quorum.maxReplicaCount(),
                        shard().settings().siblingLimits(),
                        isLastWriteWins,
                        coordinator.prunedEntries().forKey(key()),
                        shard().clusterClock().millis(),
                        request.overwrites());
        store(write);
    }

    private void store(Update write) {
        NodeId primary = self.fallbackFor();
        Slot slot = primary == null ? new Slot.LocalReplica(key()) : new Slot.Hint(primary, key());
        List<CommitStep> steps = new ArrayList<>(1 + hintedPrimaries.size());
        steps.add(new CommitStep(slot, write, this));
        tracer().recordRequest(self, "store");
        for (NodeId target : hintedPrimaries) {
            if (!target.equals(primary)) {
                tracer().recordAction(target, "hint");
                Slot hintSlot = new Slot.Hint(target, key());
                steps.add(new CommitStep(hintSlot, new StoreWriteAsHint(write), _ -> {}));
            }
        }
        shard().engine().update(steps);
        if (redirect != null) {
            slowDiskTimer = schedule(redirect.slowThresholdNanos(), this::onSlowDisk);
        }
    }

    private void onSlowDisk() {
        // Replicas in other regions get hints too, but are not part of a local quorum.
        long unavailable = hintedPrimaries.stream().filter(round.primaries()::contains).count();
        boolean canDoWithoutSelf = round.quorum().required() + unavailable < round.quorum().n();
        if (redirect != null && payload == null && !redirect.tryWithdraw(canDoWithoutSelf)) {
            slowDiskTimer = schedule(WriteRedirect.RECHECK_NANOS, this::onSlowDisk);
        }
    }

    /**
     * Restarts replication on the new rings if the client has no response yet. The same record,
     * with the same dot, goes to all their primaries. It is also stored locally again, because a
     * local hint may have been delivered and removed meanwhile.
     */
    @Override
    protected void onRingChanged() {
        if (!hasResponded) {
            shard().recordEvent(Event.REPLANNED);
            abandonRequests();
            round = WritePlan.of(shard(), key(), quorum, self);
            sendTo(round.awaitedTargets());
            checkQuorum();
        }
    }

    /**
     * The storage writer calls this just before the merge. That is the last chance to shed the
     * write, although the record's size is not known until afterwards.
     */
    @Override
    public boolean isCallerWaiting() {
        return (redirect == null || !redirect.isWithdrawn())
                && remainingNanos() > 0
                && !shard().recordMemory().isLimitReached();
    }

    @Override
    public void onApplied(Change change) {
        if (!(change instanceof Change.Store store)) {
            return;
        }
        Sibling latestSibling = isLastWriteWins ? store.record().siblings().lastWritten() : null;
        if (latestSibling != null) {
            latestMillis = latestSibling.writtenAtMillis();
            coordinator.clock().recordIssued(latestSibling.writtenAtMillis());
        }
        if (hasEnded()) {
            return;
        }
        if (slowDiskTimer != null) {
            slowDiskTimer.cancel();
        }
        sentNanos = shard().environment().nanos();
        responseContext =
                request.action() instanceof KeyWrite.UpdateMap
                        ? CausalContext.EMPTY
                        : store.clientContext();
        payload = WritePayload.of(store, request.action(), shard().rings().metadata());
        reserveMemory(payload.sent().heapBytes());
        shard().budget().recordCoordinatedWrite(payload.sent().sizeBytes());
        if (payload instanceof WritePayload.Patch) {
            reserveSharedMemory(key(), store.record().siblings().heapBytes());
        }
        if (sparesFallbacks()) {
            round = WritePlan.ofPrimaries(shard(), key(), quorum, self);
        }
        List<Target> peers = round.awaitedTargets();
        peers.remove(self);
        sendTo(peers);
        if (quorum.isSloppy() && !hasEnded()) {
            schedule(PeerLatencies.fallbackDelayNanos(request.timeoutNanos()), this::onSlowReplies);
            addFallbacksForSlowDisks();
        }
    }

    /** A primary with a slow disk still gets the write, but the quorum should not depend on it. */
    private void addFallbacksForSlowDisks() {
        int spareReplicas = round.quorum().n() - round.quorum().required();
        for (NodeId primary : round.primaries()) {
            if (shard().healthOf(primary) == Health.DISK_SLOW
                    && --spareReplicas < 0
                    && !sparesFallbacks()) {
                tryFallback(primary);
            }
        }
    }

    /**
     * Sends to connected nodes first, so that they get the write even if the others make the quorum
     * fail immediately.
     */
    private void sendTo(List<Target> targets) {
        for (boolean isConnected : new boolean[] {true, false}) {
            for (Target target : targets) {
                if (shard().canSendTo(target.node()) == isConnected) {
                    send(target);
                }
            }
        }
    }

    private void send(Target target) {
        if (payload != null && !hasEnded()) {
            round = round.withState(target, ReplicaState.PENDING);
            boolean isOtherPrimary = target.isPrimary() && !target.node().equals(shard().self());
            ReplicatedRecord record = payload.record().toReplicated();
            switch (payload) {
                case WritePayload.Patch(_, var patch) when isOtherPrimary ->
                        replicate(target, record, patch);
                case WritePayload.Delta(_, var delta) when isOtherPrimary ->
                        replicate(target, record, delta);
                case WritePayload _ -> replicate(target, record);
            }
        }
    }

    /**
     * Sends the write to fallbacks for the nodes that have not replied. Late replies still count.
     */
    private void onSlowReplies() {
        if (!hasResponded) {
            round = round.markPendingTimedOut();
            for (NodeId primary : round.primariesNeedingFallback()) {
                if (!primary.equals(self.intendedPrimary())) {
                    tryFallback(primary);
                }
            }
        }
    }

    private boolean sparesFallbacks() {
        return payload != null && payload.sparesFallbacks();
    }

    /** Sends the write to the next fallback for the primary. Returns false if there is none. */
    private boolean tryFallback(NodeId primary) {
        Target fallback = WritePlan.nextFallbackFor(shard(), primary, round);
        if (fallback != null) {
            shard().recordEvent(Event.WRITE_FELL_BACK);
            send(fallback);
        }
        return fallback != null;
    }

    @Override
    public void onCompleted(UpdateOutcome outcome) {
        if (hasEnded()) {
            return;
        }
        switch (outcome) {
            case UpdateOutcome.Durable _ -> onLocalResult(ReplicaState.OK);
            case UpdateOutcome.Failed _ -> onLocalResult(ReplicaState.FAILED);
            case UpdateOutcome.InvalidWrite rejection ->
                    reject(new WriteOutcome.Rejected(rejection.reason()));
            case UpdateOutcome.Rejected rejected -> onStorageRejected(rejected.cause());
        }
    }

    private void onLocalResult(ReplicaState state) {
        if (round.targetOf(self.node()).equals(self)) {
            onReplicaResult(self.node(), state);
        }
    }

    private void onStorageRejected(UpdateOutcome.Cause cause) {
        long remainingNanos = remainingNanos();
        if (redirect != null && redirect.shouldForward(cause, remainingNanos)) {
            endWithoutResult();
            redirect.forward(cause, remainingNanos);
            return;
        }
        switch (cause) {
            case OVERLOADED -> reject(Failure.Overloaded.OVERLOADED);
            case FULL -> reject(Failure.StorageFull.FULL);
            case EXPIRED -> onDroppedByStorage();
            case DIVERGED -> onLocalResult(ReplicaState.FAILED);
            case CLOSED ->
                    reject(new Failure.NotReady("the storage of " + shard().self() + " is closed"));
        }
    }

    private void onDroppedByStorage() {
        if (remainingNanos() > 0) {
            shard().recordEvent(Event.REQUEST_SHED);
            reject(Failure.Overloaded.OVERLOADED);
        } else {
            onDeadline();
        }
    }

    private void reject(WriteOutcome outcome) {
        endWithoutResult();
        listener().accept(outcome);
    }

    @Override
    protected void onReplicaResult(NodeId node, ReplicaState state) {
        tracer().recordReply(node, state);
        if (state == ReplicaState.OK && !node.equals(self.node()) && countsTowardsQuorum(node)) {
            long nowNanos = shard().environment().nanos();
            coordinator.peerWriteLatency().recordAck(node, nowNanos);
            if (!hasPeerAcknowledged) {
                hasPeerAcknowledged = true;
                coordinator.peerWriteLatency().recordLatency(nowNanos - sentNanos);
            }
        }
        NodeId primary = round.targetOf(node).intendedPrimary();
        round = round.withState(node, state);
        if (round.primariesNeedingFallback().contains(primary)
                && (hasResponded
                        || (sparesFallbacks() && round.progress() != QuorumProgress.IMPOSSIBLE)
                        || !tryFallback(primary))) {
            storeHint(primary);
        }
        checkQuorum();
    }

    private boolean countsTowardsQuorum(NodeId node) {
        return round.primaries().contains(round.targetOf(node).intendedPrimary());
    }

    private void checkQuorum() {
        if (hasEnded()) {
            return;
        }
        if (!hasResponded) {
            switch (round.progress()) {
                case PENDING -> {}
                case MET -> respond(outcomeAfterQuorum());
                case IMPOSSIBLE -> {
                    shard().recordEvent(Event.QUORUM_IMPOSSIBLE);
                    respond(round.quorumNotMet(Failure.Outcome.UNKNOWN));
                }
            }
        } else if (round.isComplete()) {
            storeHintsAndEnd();
        }
    }

    /**
     * A strict write succeeds only under a ring lease. Without one, the ring may be two steps
     * ahead, and reads may no longer use the replicas that acknowledged.
     */
    private WriteOutcome outcomeAfterQuorum() {
        if (!shard().mayServe(quorum.kind())) {
            shard().recordEvent(Event.LEASE_MISSING);
            return round.quorumNotMet(Failure.Outcome.UNKNOWN).withExpiredLease(shard().self());
        }
        return new WriteOutcome.Written(
                responseContext,
                round.receipt(shard().self(), shard().epoch()),
                latestMillis,
                siblingCount(),
                false);
    }

    private int siblingCount() {
        Siblings siblings = Objects.requireNonNull(payload).record().siblings();
        if (request.action() instanceof KeyWrite.UpdateMap || siblings.hasMapEntries()) {
            return 0;
        }
        return siblings.values().size() == 1
                ? 1
                : siblings.visibleAt(shard().expiryCutoffMillis(), isLastWriteWins).values().size();
    }

    @Override
    protected void onDeadline() {
        if (!hasResponded) {
            shard().recordEvent(Event.REQUEST_TIMED_OUT);
            hasResponded = true;
            round = round.markPendingTimedOut();
            listener().accept(round.quorumNotMet(Failure.Outcome.UNKNOWN));
        }
        storeHintsAndEnd();
    }

    private void respond(WriteOutcome outcome) {
        hasResponded = true;
        listener().accept(outcome);
        if (!hasEnded()
                && (round.isComplete() || !shard().activeOperations().tryAwaitLateReplies(this))) {
            storeHintsAndEnd();
        }
    }

    /**
     * Stores a hint for each replica that has not acknowledged, either directly or through a
     * fallback.
     */
    private void storeHintsAndEnd() {
        for (NodeId recipient : round.recipients()) {
            if (!round.isPositionFilled(recipient)) {
                storeHint(recipient);
            }
        }
        endWithoutResult();
        shard().activeOperations().stopAwaitingLateReplies(this);
    }

    private void storeHint(NodeId primary) {
        if (payload != null && !hintedPrimaries.contains(primary) && !primary.equals(self.node())) {
            hintedPrimaries.add(primary);
            tracer().recordAction(primary, "hint");
            coordinator.hintWriter().store(primary, key(), payload.record());
        }
    }
}

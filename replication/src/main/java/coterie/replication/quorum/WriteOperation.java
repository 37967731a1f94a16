package coterie.replication.quorum;

import coterie.cluster.api.Failure;
import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.environment.Environment;
import coterie.cluster.environment.Event;
import coterie.cluster.shard.PeerMonitor;
import coterie.cluster.status.Health;
import coterie.replication.replica.ReplicationOperation;
import coterie.replication.replica.WriteRequest.ReplicateGroup;
import coterie.ring.NodeId;
import coterie.ring.Target;
import coterie.storage.memory.Quota;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.row.StoredRecord;
import coterie.storage.update.Change;
import coterie.storage.update.CommitStep;
import coterie.storage.update.Observation;
import coterie.storage.update.Slot;
import coterie.storage.update.StoreWriteAsHint;
import coterie.storage.update.Update;
import coterie.storage.update.UpdateListener;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.version.Attempt;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Applies a client's write on its coordinator, and replicates it.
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
 *
 * <p>While the write is in a {@link WriteGroup}, the group has its timers and sends its record.
 */
final class WriteOperation extends ReplicationOperation<WriteOutcome> implements UpdateListener {

    private final Coordinator coordinator;
    private final PutRequest request;
    private final Target self;
    private final QuorumSpec quorum;
    private final boolean isLastWriteWins;
    private final WritePlan plan;
    private final List<NodeId> hintedPrimaries = new ArrayList<>(0);
    private Round round;
    private CausalContext responseContext = CausalContext.EMPTY;

    /** Null until the local storage has applied the write. */
    private @Nullable WritePayload payload;

    private @Nullable Long latestMillis;

    private boolean hasResponded;
    private boolean awaitsExpectedQuorums = true;
    private long storageTimeoutNanos;
    private Runnable onWithdrawn = () -> {};
    private Environment.@Nullable Timer storageTimer;
    private boolean hasTimers;
    private @Nullable WriteGroup group;

    /** Set once the write is withdrawn. The storage writer's thread reads it. */
    private volatile @Nullable Runnable onDropped;

    private @Nullable Consumer<Change.VersionMismatch> onMismatch;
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
            boolean isLastWriteWins,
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
        this.isLastWriteWins = isLastWriteWins;
        this.plan = new WritePlan(shard(), request, quorum, self);
        this.round = plan.newRound(true);
    }

    /**
     * Starts the timers, unless the write may still join a group.
     *
     * @param storageTimeoutNanos if not 0, the write is withdrawn unless it has a dot after this
     *     time
     * @param onWithdrawn runs instead of the listener, once the storage has confirmed that it
     *     dropped the write
     */
    WriteOperation prepare(long storageTimeoutNanos, Runnable onWithdrawn) {
        this.storageTimeoutNanos = storageTimeoutNanos;
        this.onWithdrawn = onWithdrawn;
        if (coordinator.openWriteGroups() == null || !self.isPrimary()) {
            startTimers();
        }
        return this;
    }

    private void startTimers() {
        if (hasTimers) {
            return;
        }
        hasTimers = true;
        if (storageTimeoutNanos > 0 && payload == null) {
            long elapsedNanos = request.timeoutNanos() - remainingNanos();
            storageTimer =
                    schedule(
                            Math.max(0, storageTimeoutNanos - elapsedNanos),
                            () -> {
                                onDropped = onWithdrawn;
                                shard().engine().dropAbandonedUpdates(key());
                            });
        }
        armDeadline();
    }

    /** The task runs instead of the listener if the local record is too old for the write. */
    WriteOperation onMismatch(Consumer<Change.VersionMismatch> task) {
        onMismatch = task;
        return this;
    }

    /**
     * Applies the write locally. If W is already known to be impossible, it fails without storing
     * anything, so that the client can safely retry on another node.
     */
    void start(Update write, Siblings readSiblings) {
        Failure failure = plan.certainFailure(round);
        if (failure != null) {
            shard().recordEvent(Event.QUORUM_IMPOSSIBLE);
            finish(failure);
        } else if (!hasEnded()) {
            reserveMemory(readSiblings.heapBytes());
            List<WriteGroup> groups = coordinator.openWriteGroups();
            if (groups != null && mayJoinGroup()) {
                GroupCriteria criteria =
                        new GroupCriteria(
                                shard(), key(), round.primaries(), quorum, request.timeoutNanos());
                group = WriteGroup.add(groups, this, criteria);
            } else {
                startTimers();
            }
            store(write);
        }
    }

    /** Whether the write goes only to the primaries of one ring, and all of them are responsive. */
    private boolean mayJoinGroup() {
        return request.action() instanceof KeyWrite.Store
                && request.trace() == null
                && !quorum.isSloppy()
                && quorum.extras().isEmpty()
                && !round.isJointQuorum()
                && round.recipients().size() == round.primaries().size()
                && round.primaries().stream().allMatch(plan::isResponsive);
    }

    Round newRound() {
        return plan.newRound(true);
    }

    long storageTimeoutNanos() {
        return storageTimeoutNanos;
    }

    ReplicateGroup.KeyedRecord appliedRecord() {
        return new ReplicateGroup.KeyedRecord(
                key(), Objects.requireNonNull(payload).record().toReplicated());
    }

    /** Takes over the group's acknowledgements, each of which covers all its members. */
    void leaveGroup(Round groupRound) {
        group = null;
        for (NodeId node : round.primaries()) {
            if (groupRound.stateOf(node) == ReplicaState.OK) {
                round.setState(node, ReplicaState.OK);
            }
        }
        startTimers();
    }

    /** Continues after {@link #leaveGroup}. */
    void resume() {
        if (payload != null) {
            replicate();
        }
        if (hasResponded) {
            awaitLateRepliesOrEnd();
        } else {
            checkQuorum();
        }
    }

    private void store(Update write) {
        for (Target target : round.awaitedTargets()) {
            if (target.isPrimary()
                    && !plan.isResponsive(target.node())
                    && shard().areHintsEnabled()) {
                hintedPrimaries.add(target.node());
            }
        }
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
            round = plan.newRound(true);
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
        return onDropped == null
                && remainingNanos() > 0
                && !shard().recordMemory().isLimitReached();
    }

    @Override
    public void onApplied(Change change) {
        if (change instanceof Change.Store store) {
            recordApplied(store);
        }
        if (group == null) {
            if (payload != null) {
                replicate();
            }
        } else if (payload instanceof WritePayload.Whole(StoredRecord record)
                && record.siblings().heapBytes() < Quota.MIN_POOLED_BYTES) {
            group.onMemberApplied();
        } else {
            group.remove(this, false);
        }
    }

    private void recordApplied(Change.Store store) {
        Attempt attempt = request.options().attempt();
        CausalContext context = store.record().siblings().context();
        if (attempt != null
                && !attempt.areEarlierCancelledIn(context)
                && attempt.cancellationFor(context).isEmpty()) {
            shard().recordEvent(Event.CANCELLATION_OMITTED);
        }
        Sibling latestSibling = isLastWriteWins ? store.record().siblings().lastWritten() : null;
        if (latestSibling != null) {
            latestMillis = latestSibling.writtenAtMillis();
            coordinator.clock().recordIssued(latestSibling.writtenAtMillis());
        }
        if (hasEnded()) {
            return;
        }
        if (storageTimer != null) {
            storageTimer.cancel();
        }
        // A client never gets the context of a map update, which only serves to read its result.
        responseContext =
                request.action() instanceof KeyWrite.UpdateMap
                        ? store.record().siblings().context()
                        : store.clientContext();
        payload = WritePayload.of(store, request.action());
        // The whole record is kept for replicas that reject a delta, and for hints.
        reserveMemory(
                (payload instanceof WritePayload.Patch ? payload.sent() : store.record().siblings())
                        .heapBytes());
        shard().budget().recordCoordinatedWrite(payload.sent().sizeBytes());
        if (payload instanceof WritePayload.Patch) {
            reserveSharedMemory(key(), store.record().siblings().heapBytes());
        }
    }

    private void replicate() {
        sentNanos = shard().environment().nanos();
        if (sparesFallbacks()) {
            round = plan.newRound(false);
        }
        List<Target> peers = round.awaitedTargets();
        peers.remove(self);
        sendTo(peers);
        if (quorum.isSloppy() && !hasEnded()) {
            schedule(PeerMonitor.fallbackDelayNanos(request.timeoutNanos()), this::onSlowReplies);
            addFallbacksForSlowDisks();
        }
        if (!round.uncoveredSets().isEmpty() && !hasEnded()) {
            schedule(
                    PeerMonitor.fallbackDelayNanos(remainingNanos()),
                    () -> {
                        awaitsExpectedQuorums = false;
                        checkQuorum();
                    });
        }
    }

    /**
     * Also sends the write to fallbacks if W cannot be met without primaries whose disks are slow.
     * Those primaries still get the write, but the client need not wait for them.
     */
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
        if (!target.isPrimary()) {
            shard().trust().onFallbackUsed(target.node());
        }
        if (payload != null && !hasEnded()) {
            round.setState(target, ReplicaState.PENDING);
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
            round.markPendingTimedOut();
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
        Target fallback = plan.nextTargetFor(primary, round);
        if (fallback != null) {
            shard().recordEvent(Event.WRITE_FELL_BACK);
            send(fallback);
        }
        return fallback != null;
    }

    @Override
    public void onCompleted(UpdateOutcome outcome) {
        if (self.isPrimary()) {
            coordinator.replica().onWritten(request.key(), outcome);
        }
        if (group != null && outcome instanceof UpdateOutcome.Durable) {
            round.setState(self, ReplicaState.OK);
            group.onMemberDurable();
            return;
        }
        if (group != null) {
            group.remove(this, payload != null);
        }
        if (hasEnded()) {
            return;
        }
        switch (outcome) {
            case UpdateOutcome.Durable(Change.VersionMismatch mismatch) -> {
                endWithoutResult();
                Objects.requireNonNull(onMismatch).accept(mismatch);
            }
            case UpdateOutcome.Durable _ -> onLocalResult(ReplicaState.OK);
            case UpdateOutcome.Failed _ -> onLocalResult(ReplicaState.FAILED);
            case UpdateOutcome.InvalidWrite rejection ->
                    finish(new WriteOutcome.Rejected(rejection.reason()));
            case UpdateOutcome.Rejected rejected -> onStorageRejected(rejected.cause());
        }
    }

    private void onLocalResult(ReplicaState state) {
        if (round.targetOf(self.node()).equals(self)) {
            onReplicaResult(self.node(), state);
        }
    }

    private void onStorageRejected(UpdateOutcome.Cause cause) {

        switch (cause) {
            case OVERLOADED -> finish(Failure.Overloaded.OVERLOADED);
            case FULL -> finish(Failure.StorageFull.FULL);
            case EXPIRED -> onDroppedByStorage();
            case DIVERGED -> finish(round.withState(self, ReplicaState.FAILED).notApplied());
            case CLOSED ->
                    finish(new Failure.NotReady("the storage of " + shard().self() + " is closed"));
        }
    }

    private void onDroppedByStorage() {
        Runnable onWithdrawn = onDropped;
        if (onWithdrawn != null) {
            endWithoutResult();
            onWithdrawn.run();
        } else if (remainingNanos() > 0) {
            shard().recordEvent(Event.REQUEST_SHED);
            finish(Failure.Overloaded.OVERLOADED);
        } else {
            onDeadline();
        }
    }

    @Override
    protected void onReplicaResult(NodeId node, ReplicaState state) {
        tracer().recordReply(node, state);
        if (state == ReplicaState.OK
                && !hasPeerAcknowledged
                && !node.equals(self.node())
                && countsTowardsQuorum(node)) {
            hasPeerAcknowledged = true;
            shard().peers().recordWriteLatency(shard().environment().nanos() - sentNanos);
        }
        NodeId primary = round.targetOf(node).intendedPrimary();
        round.setState(node, state);
        if (round.needsFallback(primary)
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
                case MET -> respondAfterExpectedQuorums();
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
     * Responds once the write's own quorum is met, after a limited wait for the expected quorums.
     * The extra replicas of a larger earlier n are contacted only now, because until now they might
     * have been needed as fallbacks.
     */
    private void respondAfterExpectedQuorums() {
        boolean isWaiting = false;
        for (NodeId node : round.expectedNodes()) {
            if (plan.isResponsive(node)) {
                isWaiting = awaitsExpectedQuorums;
                if (!round.wasContacted(node)) {
                    send(Target.primary(node));
                }
            }
        }
        if (!isWaiting && !hasResponded) {
            respond(outcomeAfterQuorum(round));
        }
    }

    /** Responds with the quorum of the group, which also waits for the late replies. */
    void respondAfterQuorum(Round groupRound) {
        hasResponded = true;
        listener().accept(outcomeAfterQuorum(groupRound));
    }

    /**
     * A strict write succeeds only under a ring lease. Without one, the ring may be two steps
     * ahead, and reads may no longer use the replicas that acknowledged.
     */
    private WriteOutcome outcomeAfterQuorum(Round met) {
        if (!shard().mayServe(quorum.kind())) {
            shard().recordEvent(Event.LEASE_MISSING);
            return met.quorumNotMet(Failure.Outcome.UNKNOWN).withExpiredLease(shard().self());
        }
        return new WriteOutcome.Written(
                responseContext,
                met.receipt(shard().self(), shard().epoch()),
                latestMillis,
                siblingCount(),
                null,
                observed());
    }

    /** What a read would have seen that returned the response's context. */
    private Observation observed() {
        if (request.action() instanceof KeyWrite.UpdateMap
                || responseContext.isEmpty()
                || !shard().storesReceipts()) {
            return Observation.NONE;
        }
        Siblings siblings = Objects.requireNonNull(payload).record().siblings();
        return Observation.of(
                responseContext.covers(siblings.context())
                        ? siblings
                        : siblings.without(sibling -> !responseContext.covers(sibling.dot())));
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
            round.markPendingTimedOut();
            listener().accept(round.quorumNotMet(Failure.Outcome.UNKNOWN));
        }
        storeHintsAndEnd();
    }

    private void respond(WriteOutcome outcome) {
        hasResponded = true;
        listener().accept(outcome);
        awaitLateRepliesOrEnd();
    }

    private void awaitLateRepliesOrEnd() {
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

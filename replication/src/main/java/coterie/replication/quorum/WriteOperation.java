package coterie.replication.quorum;

import coterie.replication.api.Failure;
import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.api.KeyWrite;
import coterie.replication.api.PutRequest;
import coterie.replication.api.QuorumSpec;
import coterie.replication.api.WriteOutcome;
import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.shard.Environment;
import coterie.replication.shard.Event;
import coterie.replication.shard.Latencies;
import coterie.replication.shard.ReplicationOperation;
import coterie.ring.NodeId;
import coterie.ring.Target;
import coterie.storage.Change;
import coterie.storage.CommitStep;
import coterie.storage.CoordinatedWrite;
import coterie.storage.HybridClock;
import coterie.storage.MapWrite;
import coterie.storage.Slot;
import coterie.storage.StoreWriteAsHint;
import coterie.storage.StoredRecord;
import coterie.storage.Update;
import coterie.storage.UpdateListener;
import coterie.storage.UpdateOutcome;
import coterie.storage.map.MapUpdate;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.SiblingsDelta;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Coordinates a client's write. It runs on a replica, or in a sloppy quorum on a fallback if no
 * replica was reachable.
 *
 * <p>The node merges the write and creates its dot. It sends the merged record to the other
 * primaries while its own disk syncs, so a write that waits for all of them has the latency of one
 * sync rather than two. In a sloppy quorum, a fallback replaces an unreachable or silent primary,
 * and stores the record as a hint. The client gets its response once W places are filled. This node
 * stores a hint for each primary that then has neither the record nor a fallback.
 */
final class WriteOperation extends ReplicationOperation<WriteOutcome> implements UpdateListener {

    private final Coordinator coordinator;
    private final PutRequest request;
    private final Target self;
    private final QuorumSpec terms;
    private final @Nullable WriteRedirect redirect;
    private final List<NodeId> hinted = new ArrayList<>(0);
    private Round round;
    private CausalContext answer = CausalContext.EMPTY;
    private @Nullable StoredRecord record;
    private @Nullable SiblingsDelta delta;
    private @Nullable Long latestMillis;
    private boolean isLast;
    private boolean answered;
    private Environment.@Nullable Timer lateWriter;
    private long sentNanos;
    private boolean hasPeerStored;

    /**
     * @param self this node as a primary, or the primary for which it stands in
     * @param terms how many replicas shall hold it, and how many must acknowledge
     * @param mayForward whether another replica may coordinate it in this one's place: not if it
     *     has made its hop
     */
    WriteOperation(
            Coordinator coordinator,
            PutRequest request,
            Target self,
            QuorumSpec terms,
            boolean mayForward,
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
        this.terms = terms;
        this.redirect =
                mayForward ? new WriteRedirect(coordinator, request, terms, listener) : null;
        this.round = WritePlan.of(shard(), key(), terms, self);
    }

    /** Starts the update of a map, on a primary. */
    void start(MapUpdate update, Siblings read) {
        begin();
        hold(read.heapBytes());
        store(
                new MapWrite(
                        update,
                        read,
                        request.seen(),
                        shard().environment().wallMillis(),
                        terms.copies(),
                        // A request id must outlive a step of the clocks.
                        update.hasRequestId()
                                ? shard().clusterClock().latestMillis()
                                : shard().clusterClock().millis()));
    }

    private void begin() {
        armDeadline();
        for (Target target : round.awaited()) {
            boolean isLost = target.isPrimary() && !WritePlan.isThere(shard(), target.node());
            if (isLost && shard().takesHints()) {
                hinted.add(target.node());
            }
        }
    }

    /** Starts a put or a delete. */
    void start(Value value) {
        begin();
        long wallMillis = shard().environment().wallMillis();
        switch (shard().rings().bucket(key().bucket()).conflict()) {
            case SIBLINGS -> store(value, request.seen(), wallMillis, false);
            case LAST_WRITE_WINS -> supersede(value, wallMillis);
        }
    }

    /**
     * Replaces all that this node holds, at a later time. What it keeps for other primaries counts
     * where it stands in for one: the slot of its hint alone may lack the last write.
     */
    private void supersede(Value value, long wallMillis) {
        if (self.isPrimary()) {
            supersede(value, Siblings.NONE, wallMillis);
        } else {
            shard().engine()
                    .readWithHints(
                            key(),
                            held -> {
                                if (!hasEnded()) {
                                    supersede(value, held.siblings(), wallMillis);
                                }
                            });
        }
    }

    /**
     * @param elsewhere what is to be replaced though it may not be in the slot
     */
    private void supersede(Value value, Siblings elsewhere, long wallMillis) {
        CausalContext seen = request.seen();
        if (!elsewhere.context().isEmpty()) {
            seen = seen == null ? elsewhere.context() : elsewhere.context().join(seen);
        }
        Sibling last = elsewhere.lastWritten();
        long least = coordinator.clock().leastFor(wallMillis, request.latestMillis());
        store(
                value,
                seen,
                last == null ? least : Math.max(least, HybridClock.after(last.writtenAtMillis())),
                true);
    }

    private void store(
            Value value, @Nullable CausalContext seen, long millis, boolean lastWriteWins) {
        CoordinatedWrite write =
                new CoordinatedWrite(
                        seen,
                        value,
                        millis,
                        terms.copies(),
                        shard().settings().siblings(),
                        lastWriteWins,
                        coordinator.forgotten().of(key()),
                        shard().clusterClock().millis());
        isLast = lastWriteWins;
        store(write);
    }

    private void store(Update write) {
        NodeId primary = self.standsInFor();
        Slot slot = primary == null ? new Slot.Own(key()) : new Slot.Hint(primary, key());
        List<CommitStep> steps = new ArrayList<>(1 + hinted.size());
        steps.add(new CommitStep(slot, write, this));
        tracer().asked(self, "store");
        for (NodeId target : hinted) {
            if (!target.equals(primary)) {
                tracer().noted(target, "hint");
                Slot beside = new Slot.Hint(target, key());
                steps.add(new CommitStep(beside, new StoreWriteAsHint(write), _ -> {}));
            }
        }
        shard().engine().update(steps);
        if (redirect != null && redirect.canBypassSlowDisk(round.quorum())) {
            lateWriter = after(coordinator.peerWriteTime().lateAfterNanos(), this::onSlowDisk);
        }
    }

    private void onSlowDisk() {
        if (redirect != null && record == null && hinted.isEmpty()) {
            redirect.withdraw(round.primaries());
        }
    }

    /**
     * Begins again by the rings in force, if the client has no answer yet: the same object, with
     * the same dot, goes to all their primaries. It is stored here once more, too: what was a hint
     * may have been delivered and removed meanwhile.
     */
    @Override
    protected void ringChanged() {
        if (!answered) {
            shard().happened(Event.REPLANNED);
            forgetRequests();
            round = WritePlan.of(shard(), key(), terms, self);
            sendTo(round.awaited());
            settle();
        }
    }

    /** The record's size is not known before the writer's turn, after which none can be shed. */
    @Override
    public boolean isStillWanted() {
        return (redirect == null || !redirect.isWithdrawn())
                && remainingNanos() > 0
                && !shard().heldRecords().areTooMany();
    }

    @Override
    public void merged(Change change) {
        if (!(change instanceof Change.Store store)) {
            return;
        }
        Sibling last = isLast ? store.record().siblings().lastWritten() : null;
        if (last != null) {
            latestMillis = last.writtenAtMillis();
            coordinator.clock().issued(last.writtenAtMillis());
        }
        if (hasEnded()) {
            return;
        }
        if (lateWriter != null) {
            lateWriter.cancel();
        }
        sentNanos = shard().environment().nanos();
        answer =
                request.action() instanceof KeyWrite.UpdateMap
                        ? CausalContext.EMPTY
                        : store.answer();
        record = store.record();
        hold(record.siblings().heapBytes());
        shard().budget().coordinatedWrite(record.siblings().sizeBytes());
        if (shard().rings().agreed().supports(ClusterVersion.V0_3)) {
            delta =
                    SiblingsDelta.of(
                            record.siblings(),
                            one ->
                                    switch (request.action()) {
                                        case KeyWrite.Store(Value value) ->
                                                !one.value().equals(value);
                                        case KeyWrite.UpdateMap _ ->
                                                store.answer().covers(one.dot());
                                    });
        }
        List<Target> others = round.awaited();
        others.remove(self);
        sendTo(others);
        if (terms.isSloppy() && !hasEnded()) {
            after(Latencies.waitNanos(request.timeoutNanos()), this::onSlowReplies);
        }
    }

    /** First to all in reach: that a quorum cannot be met must not keep the write from them. */
    private void sendTo(List<Target> targets) {
        for (boolean inReach : new boolean[] {true, false}) {
            for (Target target : targets) {
                if (shard().canSendTo(target.node()) == inReach) {
                    send(target);
                }
            }
        }
    }

    private void send(Target target) {
        StoredRecord sent = record;
        if (sent != null && !hasEnded()) {
            round = round.with(target, ReplicaState.PENDING);
            if (delta != null && target.isPrimary() && !target.node().equals(shard().self())) {
                replicate(target, sent.shared(), delta);
            } else {
                replicate(target, sent.shared());
            }
        }
    }

    /** Fallbacks are asked in the place of those that are silent, whose answers still count. */
    private void onSlowReplies() {
        if (!answered) {
            round = round.late();
            for (NodeId primary : round.deserted()) {
                if (!primary.equals(self.place())) {
                    fallBack(primary);
                }
            }
        }
    }

    /** Has the next fallback take the primary's place; false if there is none. */
    private boolean fallBack(NodeId primary) {
        Target standIn = WritePlan.standInFor(shard(), primary, round);
        if (standIn != null) {
            shard().happened(Event.WRITE_FELL_BACK);
            send(standIn);
        }
        return standIn != null;
    }

    @Override
    public void completed(UpdateOutcome outcome) {
        if (hasEnded()) {
            return;
        }
        switch (outcome) {
            case UpdateOutcome.Durable _ -> own(ReplicaState.OK);
            case UpdateOutcome.Failed _ -> own(ReplicaState.FAILED);
            case UpdateOutcome.Refused rejection ->
                    reject(new WriteOutcome.Refused(rejection.reason()));
            case UpdateOutcome.Rejected rejected -> rejected(rejected.cause());
        }
    }

    private void own(ReplicaState state) {
        if (round.targetOf(self.node()).equals(self)) {
            heard(self.node(), state);
        }
    }

    private void rejected(UpdateOutcome.Cause cause) {
        long remainingNanos = remainingNanos();
        if (redirect != null && redirect.handles(cause, remainingNanos)) {
            end();
            redirect.forward(cause, remainingNanos);
            return;
        }
        switch (cause) {
            case OVERLOADED -> reject(Failure.Overloaded.OVERLOADED);
            case FULL -> reject(Failure.StorageFull.FULL);
            case EXPIRED -> unwanted();
            case DIVERGED -> own(ReplicaState.FAILED);
            case CLOSED ->
                    reject(new Failure.NotReady("the storage of " + shard().self() + " is closed"));
        }
    }

    private void unwanted() {
        if (remainingNanos() > 0) {
            shard().happened(Event.REQUEST_SHED);
            reject(Failure.Overloaded.OVERLOADED);
        } else {
            expired();
        }
    }

    private void reject(WriteOutcome outcome) {
        end();
        listener().accept(outcome);
    }

    @Override
    protected void heard(NodeId node, ReplicaState state) {
        tracer().heard(node, state);
        if (state == ReplicaState.OK && !node.equals(self.node())) {
            long nowNanos = shard().environment().nanos();
            coordinator.peerWriteTime().stored(node, nowNanos);
            if (!hasPeerStored) {
                hasPeerStored = true;
                coordinator.peerWriteTime().add(nowNanos - sentNanos);
            }
        }
        NodeId primary = round.targetOf(node).place();
        round = round.with(node, state);
        if (round.deserted().contains(primary) && (answered || !fallBack(primary))) {
            keepHint(primary);
        }
        settle();
    }

    private void settle() {
        if (hasEnded()) {
            return;
        }
        if (!answered) {
            switch (round.progress()) {
                case PENDING -> {}
                case MET -> answer(written());
                case IMPOSSIBLE -> {
                    shard().happened(Event.QUORUM_IMPOSSIBLE);
                    answer(round.notMet(Failure.Outcome.UNKNOWN));
                }
            }
        } else if (round.isComplete()) {
            finish();
        }
    }

    /**
     * With a strict quorum, only under the lease: else the ring may have moved on by two steps, and
     * those who acknowledged be none of those that matter any more.
     */
    private WriteOutcome written() {
        if (!terms.isSloppy() && !shard().mayServeStrict()) {
            shard().happened(Event.LEASE_MISSING);
            return round.notMet(Failure.Outcome.UNKNOWN).withoutLease(shard().self());
        }
        return new WriteOutcome.Written(
                answer, round.evidence(shard().self(), shard().epoch()), latestMillis);
    }

    @Override
    protected void expired() {
        if (!answered) {
            shard().happened(Event.REQUEST_TIMED_OUT);
            answered = true;
            round = round.late();
            listener().accept(round.notMet(Failure.Outcome.UNKNOWN));
        }
        finish();
    }

    private void answer(WriteOutcome outcome) {
        answered = true;
        listener().accept(outcome);
        if (!hasEnded() && (round.isComplete() || !shard().inProgress().mayLinger(this))) {
            finish();
        }
    }

    /** Leaves a hint for every primary whose place is not filled, and ends. */
    private void finish() {
        for (NodeId primary : round.primaries()) {
            if (!round.isFilled(primary)) {
                keepHint(primary);
            }
        }
        end();
        shard().inProgress().lingersNoMore(this);
    }

    private void keepHint(NodeId primary) {
        StoredRecord kept = record;
        if (kept != null && !hinted.contains(primary) && !primary.equals(self.node())) {
            hinted.add(primary);
            tracer().noted(primary, "hint");
            coordinator.hintKeeping().keep(primary, key(), kept);
        }
    }
}

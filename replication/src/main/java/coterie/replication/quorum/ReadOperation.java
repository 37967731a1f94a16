package coterie.replication.quorum;

import coterie.cluster.api.Failure;
import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.api.GetRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.environment.Event;
import coterie.cluster.message.PeerReply;
import coterie.cluster.shard.Operation;
import coterie.cluster.shard.PeerMonitor;
import coterie.cluster.shard.PendingCalls;
import coterie.cluster.shard.ShardContext;
import coterie.replication.quorum.ReadPolicy.WaitScope;
import coterie.replication.replica.ReadReply;
import coterie.replication.replica.Replica;
import coterie.replication.replica.ReplicaRead;
import coterie.ring.NodeId;
import coterie.ring.PreferenceList;
import coterie.ring.Target;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.version.DivergedException;
import coterie.storage.version.EntrySelection;
import coterie.storage.version.Siblings;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Coordinates a read. It queries the nodes that its {@link ReadPolicy} selects, and returns the
 * merge of their records.
 *
 * <p>If the quorum is a majority of primaries and the replies differ, the merge is written back to
 * R primaries before the response. No later majority read can then miss it (Attiya, Bar-Noy and
 * Dolev, "Sharing Memory Robustly in Message-Passing Systems", JACM 1995). A strict read with any R
 * also writes back if a joining node has replied. Otherwise stale replicas are repaired after the
 * response.
 *
 * <p>Further keys can share the operation as a {@link ReadGroup}.
 */
public final class ReadOperation extends Operation<ReadOutcome>
        implements PendingCalls.ReplyHandler<ReadReply> {

    private final Replica replica;
    private final GetRequest request;
    private final QuorumSpec quorum;
    private final ReadPurpose purpose;
    private final ReadPolicy policy;
    private final ReadReplies replies;
    private final Round round;

    /**
     * The quorums with which this read overlaps every write that W primaries have stored. A read
     * before a write expects more of them, so its result can be partial and still have these.
     */
    private final List<ReplicaSet> overlapSets;

    /** The members that have missed a ring change, if the read's N reaches their records. */
    private final List<NodeId> membersBehind;

    /** The only siblings that the caller needs, or null for all. */
    private @Nullable EntrySelection selection;

    private @Nullable ReadGroup group;
    private int hedges;
    private boolean hasWaitedForContext;
    private WaitScope waitScope = WaitScope.EXPECTED_QUORUMS;
    private Stage stage = Stage.GATHERING;

    private enum Stage {
        GATHERING,
        WRITING_BACK,
        /** The client has its response. Later replies are used only for read repair. */
        RESPONDED
    }

    /**
     * @param replica the local replica
     */
    public ReadOperation(
            ShardContext shard,
            Replica replica,
            GetRequest request,
            QuorumSpec quorum,
            ReadPurpose purpose,
            Consumer<ReadOutcome> listener) {
        super(shard, request.timeoutNanos(), request.trace(), listener);
        this.replica = replica;
        this.request = request;
        this.quorum = quorum;
        PreferenceList list = shard.placement().readList(request.key(), quorum);
        this.round = Round.of(List.of(list), quorum);
        this.overlapSets =
                request.overlapsWrites() ? overlapSets(shard, request, quorum, list) : List.of();
        this.membersBehind =
                shard.placement().membersBehind(request.key(), quorum.maxReplicaCount());
        this.purpose = purpose;
        this.replies = new ReadReplies();
        this.policy =
                new ReadPolicy(
                        purpose,
                        request.minContext(),
                        shard.peers().rank(round.primaries()),
                        shard::isResponsive,
                        shard::isReachable);
    }

    private static List<ReplicaSet> overlapSets(
            ShardContext shard, GetRequest request, QuorumSpec quorum, PreferenceList list) {
        BucketProperties bucket = shard.rings().bucketProperties(request.key().bucket());
        QuorumSpec own = new QuorumSpec(quorum.n(), quorum.count(), quorum.kind());
        return QuorumRules.of(shard, bucket, quorum.kind(), request.n())
                .forOverlappingRead(own, request.r() != null)
                .extras()
                .stream()
                .map(extra -> ReplicaSet.of(list, extra))
                .toList();
    }

    /** Limits the replies to some siblings. The purpose must neither write back nor repair. */
    ReadOperation selecting(@Nullable EntrySelection entries) {
        selection = entries;
        return this;
    }

    ReadOperation sharedWith(@Nullable ReadGroup others) {
        group = others;
        return this;
    }

    /** Must be called before the round takes a turn that is particular to this key. */
    private void disbandGroup() {
        ReadGroup former = group;
        group = null;
        if (former != null) {
            former.disband();
        }
    }

    private void respondToGroup(Function<Siblings, ReadOutcome> outcome) {
        ReadGroup former = group;
        group = null;
        if (former != null) {
            former.respond(outcome);
        }
    }

    public void start() {
        start(Map.of());
    }

    /**
     * @param earlier what primaries have replied for this request, in the current ring
     */
    void start(Map<NodeId, ReadReply> earlier) {
        if (!membersBehind.isEmpty()
                && !quorum.isSloppy()
                && (purpose.needsQuorum() || purpose == ReadPurpose.FIND_ALL)) {
            finish(
                    new Failure.NotReady(
                            ("a ring change has continued without %s. Until those members have"
                                            + " caught up, this read could miss a write with N = %s")
                                    .formatted(membersBehind, quorum.maxReplicaCount())));
            return;
        }
        if (selection == null
                && !reserveOrShed(shard().recordMemory().expectedBytes(request.key()))) {
            return;
        }
        earlier.forEach((node, reply) -> {
            round.setState(Target.primary(node), ReplicaState.PENDING);
            record(node, reply);
        });
        advance();
        if (hasEnded()) {
            return;
        }
        scheduleHedge();
        armDeadline();
        boolean expectsMore = !round.uncoveredSets().isEmpty();
        if (group != null) {
            // A replica may be waiting for its disk, and only for this key.
            schedule(PeerMonitor.fallbackDelayNanos(request.timeoutNanos()), this::disbandGroup);
        }
        if (quorum.isSloppy() || expectsMore) {
            schedule(PeerMonitor.fallbackDelayNanos(request.timeoutNanos()), this::onSlowReplies);
        }
        if (expectsMore && purpose.needsQuorum()) {
            // Stop waiting for the expected quorums after half of the timeout. The rest of the time
            // is for the write-back, and for the write that may follow.
            schedule(request.timeoutNanos() / 2, () -> waitOnlyFor(WaitScope.REQUIRED_QUORUMS));
        }
    }

    /** Runs after each reply, failure and timer. */
    private void advance() {
        if (stage == Stage.RESPONDED) {
            repairUnlessAwaitingReplies();
        }
        while (stage == Stage.GATHERING) {
            switch (policy.decide(round, replies, hedges, waitScope)) {
                case ReadPolicy.Ask(Target target) -> sendRead(target);
                case ReadPolicy.Verdict.RESPOND -> writeBackAndRespond();
                case ReadPolicy.Verdict.FAIL -> fail();
                case ReadPolicy.Verdict.WAIT -> {
                    return;
                }
            }
        }
    }

    private void sendRead(Target target) {
        NodeId node = target.node();
        if (!hasWaitedForContext && policy.lacksContext(round, replies)) {
            hasWaitedForContext = true;
            shard().recordEvent(Event.READ_WAITED_FOR_CONTEXT);
        }
        tracer().recordRequest(target, "read");
        round.setState(target, ReplicaState.PENDING);
        if (!target.isPrimary()) {
            disbandGroup();
        }
        if (node.equals(shard().self())) {
            replica.read(readRequest(0, target), this::onLocalReply);
            if (round.stateOf(node) == ReplicaState.PENDING) {
                disbandGroup(); // this key waits for the disk
            }
        } else if (!trySend(node, id -> readRequest(id, target), this)) {
            recordState(node, ReplicaState.UNREACHABLE);
        }
        if (!target.isPrimary()) {
            shard().recordEvent(Event.READ_FELL_BACK);
        }
    }

    private ReplicaRead readRequest(long id, Target target) {
        return new ReplicaRead(
                id,
                shard().epoch(),
                request.key(),
                Math.min(quorum.maxReplicaCount(), shard().placement().listSize(quorum.kind())),
                round.quorum().required(),
                !target.isPrimary(),
                selection == null ? replies.knownDigest(request.key()) : null,
                selection,
                group == null ? List.of() : group.ask(target.node()));
    }

    private void onLocalReply(ReadReply reply) {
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

    private boolean reserveOrShed(long bytes) {
        boolean isReserved = tryReserveMemory(bytes);
        if (!isReserved) {
            shard().recordEvent(Event.REQUEST_SHED);
            endWithoutResult(); // do not wait for late replies
            respond(Failure.Overloaded.OVERLOADED);
        }
        return isReserved;
    }

    @Override
    public void onReply(NodeId from, ReadReply reply) {
        record(from, reply);
        advance();
    }

    private void record(NodeId from, ReadReply reply) {
        if (reply.matchesDigest() && replies.isEmpty()) {
            recordFailure(from, ReplicaState.FAILED);
            return;
        }
        if (stage == Stage.GATHERING && replies.isEmpty()) {
            long bytes = reply.record().siblings().heapBytes();
            if (selection == null) {
                shard().recordMemory().onRead(request.key(), bytes);
            }
            if (!reserveOrShed(bytes)) {
                return;
            }
        }
        try {
            replies.add(round.targetOf(from), reply);
            reserveMemory(replies.merged().heapBytes());
        } catch (DivergedException _) {
            shard().recordEvent(Event.REPLICAS_DIVERGED);
            recordFailure(from, ReplicaState.FAILED);
            return;
        }
        if (group != null) {
            group.onReply(from, reply);
        }
        if (!reply.verified()) {
            shard().recordEvent(Event.REPLICA_UNVERIFIED);
            shard().peers().markStale(from);
        }

        recordState(from, reply.verified() ? ReplicaState.OK : ReplicaState.UNVERIFIED);
    }

    @Override
    public void onFailed(NodeId to, ReplicaState state) {
        recordFailure(to, state);
        advance();
    }

    private void recordFailure(NodeId node, ReplicaState state) {
        disbandGroup();
        recordState(node, state);
    }

    private void recordState(NodeId node, ReplicaState state) {
        round.setState(node, state);
        tracer().recordReply(node, state);
    }

    private boolean hasOverlappedW() {
        return request.overlapsWrites()
                && membersBehind.isEmpty()
                && overlapSets.stream().allMatch(set -> set.isCoveredBy(round::stateOf));
    }

    /** Whether the read has every quorum that it needs or expects. */
    private boolean isComplete() {
        // If corruption has hit every replica, none is verified, and the quorum is never met. A
        // write's read then accepts the replies of all primaries, so that the key can be replaced.
        boolean hasOwnQuorum =
                round.progress() == QuorumProgress.MET
                        || (purpose == ReadPurpose.FIND_ALL && round.areRequiredSetsCovered());
        return hasOwnQuorum
                && round.uncoveredSets().isEmpty()
                && (membersBehind.isEmpty() || (quorum.isSloppy() && quorum.extras().isEmpty()));
    }

    private boolean mustBeComplete() {
        BucketProperties bucket = shard().rings().bucketProperties(request.key().bucket());
        return purpose == ReadPurpose.FIND_ALL
                || (purpose.needsQuorum()
                        && QuorumRules.of(shard(), bucket, quorum.kind(), request.n())
                                .promisesOverlap(quorum));
    }

    private void writeBackAndRespond() {
        boolean isComplete = isComplete();
        if (!isComplete && mustBeComplete()) {
            fail();
            return;
        }
        boolean lacksOnlyOverlap =
                !isComplete && round.progress() == QuorumProgress.MET && round.hasEnoughPrimaries();
        ReadOutcome.Read result =
                new ReadOutcome.Read(
                        replies.merged(),
                        round.receipt(shard().self(), shard().epoch()),
                        null,
                        isComplete ? null : round.quorumNotMet(Failure.Outcome.NOTHING_DONE),
                        lacksOnlyOverlap && hasOverlappedW());
        if (isComplete) {
            respondToGroup(
                    siblings -> underLease(new ReadOutcome.Read(siblings, result.receipt())));
        }
        disbandGroup();
        boolean mustBeMonotonic = round.quorum().isStrictMajority() || dependsOnJoiningNode();
        if (!mustBeMonotonic || !purpose.needsQuorum() || isStoredOnQuorum(result.siblings())) {
            respond(underLease(result));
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
                                respond(underLease(result));
                            } else {
                                respond(failure);
                            }
                        })
                .start();
    }

    private ReadOutcome underLease(ReadOutcome.Read result) {
        // A range read of a sloppy bucket queries only primaries, but needs no lease either.
        if (request.kind() == Quorum.Kind.SLOPPY || shard().mayServe(quorum.kind())) {
            return result;
        }
        shard().recordEvent(Event.LEASE_MISSING);
        return shard().noLease();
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

    private void fail() {
        if (policy.mayBeLost(round, replies)) {
            // A primary that has not responded may have an intact copy.
            boolean isCertain = round.allPrimaries().allMatch(replies::hasReplied);
            replies.undecidedPrimaries().forEach(node -> recordState(node, ReplicaState.UNDECIDED));
            for (NodeId node : replies.primariesWithLoss()) {
                recordState(node, isCertain ? ReplicaState.DATA_LOST : ReplicaState.UNDECIDED);
            }
        }
        shard().recordEvent(
                        waitScope == WaitScope.NOTHING
                                ? Event.REQUEST_TIMED_OUT
                                : Event.QUORUM_IMPOSSIBLE);
        Failure failure = round.incompleteRead(shard()::isReachable);
        respondToGroup(_ -> failure);
        respond(failure);
    }

    private void respond(ReadOutcome outcome) {
        stage = Stage.RESPONDED;
        if (!purpose.needsQuorum() && !hasEnded()) {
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
        if (!quorum.extras().isEmpty()) {
            // Nodes that are primaries only under an earlier N are not repaired.
            stalePrimaries.retainAll(round.primaries().subList(0, round.quorum().n()));
        }
        if (!stalePrimaries.isEmpty() && !shard().activeOperations().readRepairLimiter().isFull()) {
            int replicaCount = Math.max(replies.replicaCount(), round.quorum().n());
            new ReadRepair(shard(), request.key())
                    .start(stalePrimaries, new ReplicatedRecord(merged, replicaCount));
        }
    }

    private void scheduleHedge() {
        NodeId slowest = policy.rankedPrimaries().getFirst();
        for (NodeId primary : policy.rankedPrimaries()) {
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
            hedges++;
            advance();
            scheduleHedge();
        }
    }

    /** Queries other nodes in place of those that have not replied. Late replies still count. */
    private void onSlowReplies() {
        if (stage == Stage.GATHERING) {
            round.markPendingTimedOut();
            pollWhileGathering();
        }
    }

    /**
     * Polls, because the failure detector does not notify this operation when an awaited primary
     * becomes unreachable.
     */
    private void pollWhileGathering() {
        if (stage == Stage.GATHERING) {
            // Without a delay, a simulated clock would never reach the deadline.
            schedule(
                    Math.max(1, PeerMonitor.fallbackDelayNanos(request.timeoutNanos())),
                    this::pollWhileGathering);
            advance();
        }
    }

    private void waitOnlyFor(WaitScope remaining) {
        waitScope = remaining;
        advance();
    }

    @Override
    protected void onEnded() {
        disbandGroup();
    }

    @Override
    protected void onDeadline() {
        switch (stage) {
            case GATHERING -> {
                round.markPendingTimedOut();
                waitOnlyFor(WaitScope.NOTHING);
            }
            case WRITING_BACK -> {}
            case RESPONDED -> endAndRepair();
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
            new ReadOperation(shard(), replica, retry, quorum, purpose, listener())
                    .selecting(selection)
                    .start();
        }
    }
}

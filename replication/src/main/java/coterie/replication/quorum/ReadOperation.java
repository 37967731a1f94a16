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
import coterie.replication.shard.Latencies;
import coterie.replication.shard.Operation;
import coterie.replication.shard.PendingCalls;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerRequest;
import coterie.ring.NodeId;
import coterie.ring.PreferenceList;
import coterie.ring.Target;
import coterie.storage.SharedRecord;
import coterie.storage.version.CausalContext;
import coterie.storage.version.DivergedException;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.List;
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
        implements PendingCalls.Asker<PeerReply.ReadReply> {

    private final Replica replica;
    private final GetRequest request;
    private final QuorumSpec terms;
    private final List<NodeId> order;
    private final Replies replies = new Replies();
    private final List<NodeId> emptyFallbacks = new ArrayList<>(0);
    private Round round;
    private int wanted;
    private Stage stage = Stage.GATHERING;

    /** The stage of the read. */
    private enum Stage {
        GATHERING,
        WRITING_BACK,
        /** The client has its answer, and replies still to come count for repair. */
        ANSWERED
    }

    /**
     * @param replica this node's own
     * @param terms how many primaries the key has for it, and how many must answer
     */
    ReadOperation(
            ShardContext shard,
            Replica replica,
            GetRequest request,
            QuorumSpec terms,
            Consumer<ReadOutcome> listener) {
        super(shard, request.timeoutNanos(), request.trace(), listener);
        this.replica = replica;
        this.request = request;
        this.terms = terms;
        PreferenceList list = shard.rings().replicas(request.key(), terms.n());
        this.round = Round.of(List.of(list), terms);
        this.order = shard.inOrderOfAsking(round.primaries());
        this.wanted = round.quorum().required();
    }

    void start() {
        proceed();
        if (!hasEnded()) {
            armDeadline();
            armHedge();
            if (terms.isSloppy()) {
                after(Latencies.waitNanos(request.timeoutNanos()), this::onSlowReplies);
            }
        }
    }

    /** Begins again by the ring in force, with the time that is left. */
    @Override
    protected void ringChanged() {
        if (stage != Stage.ANSWERED) {
            shard().happened(Event.REPLANNED);
            end();
            GetRequest rest = request.within(remainingNanos());
            new ReadOperation(shard(), replica, rest, terms, listener()).start();
        }
    }

    /**
     * Asks until as many answers as are wanted are here or on their way; all, where it goes by
     * several N.
     */
    private void askOn() {
        while (stage == Stage.GATHERING && (round.isJoint() || round.expected() < wanted)) {
            Target next = next();
            if (next == null) {
                return;
            }
            ask(next);
        }
    }

    /**
     * A primary; then a fallback for one that is out of reach, silent or has failed; in the end
     * even a primary out of reach. Null where all have been asked.
     */
    private @Nullable Target next() {
        for (NodeId primary : order) {
            boolean mayAsk = !terms.isSloppy() || shard().isInReach(primary);
            if (mayAsk && !round.wasAsked(primary)) {
                return Target.primary(primary);
            }
        }
        for (NodeId primary : round.deserted()) {
            Target standIn = round.standInFor(primary, shard()::isInReach);
            if (standIn != null) {
                return standIn;
            }
        }
        for (NodeId primary : order) {
            if (!round.wasAsked(primary)) {
                return Target.primary(primary);
            }
        }
        return null;
    }

    private void ask(Target target) {
        NodeId node = target.node();
        tracer().asked(target, "read");
        round = round.with(target, ReplicaState.PENDING);
        if (node.equals(shard().self())) {
            replica.read(query(0, target), this::takeOwn);
        } else if (!ask(node, id -> query(id, target), this)) {
            note(node, ReplicaState.UNREACHABLE);
        }
        if (!target.isPrimary()) {
            shard().happened(Event.READ_FELL_BACK);
        }
    }

    private PeerRequest.Read query(long id, Target target) {
        return new PeerRequest.Read(
                id,
                shard().epoch(),
                request.key(),
                round.copies(),
                round.quorum().required(),
                !target.isPrimary(),
                replies.known(request.key()));
    }

    private void armHedge() {
        NodeId slowest = order.getFirst();
        for (NodeId primary : order) {
            if (!round.wasAsked(primary)) {
                after(shard().latencies().hedgeAfterNanos(slowest), this::hedge);
                return;
            }
            slowest = primary;
        }
    }

    private void hedge() {
        if (stage == Stage.GATHERING) {
            shard().happened(Event.READ_HEDGED);
            tracer().noted(shard().self(), "hedge");
            wanted++;
            proceed();
            armHedge();
        }
    }

    /** Others are asked in the place of those that are silent, whose answers still count. */
    private void onSlowReplies() {
        if (stage == Stage.GATHERING) {
            round = round.late();
            proceedWhileGathering();
        }
    }

    /** The failure detector does not announce that an awaited primary has become unreachable. */
    private void proceedWhileGathering() {
        if (stage == Stage.GATHERING) {
            after(Latencies.waitNanos(request.timeoutNanos()), this::proceedWhileGathering);
            proceed();
        }
    }

    private void takeOwn(PeerReply.ReadReply held) {
        if (!hasEnded()) {
            answered(shard().self(), held);
        }
    }

    @Override
    public void rejected(NodeId from, PeerReply.Refused rejected) {
        if (!shard().isToCome(from, rejected)) {
            failed(from, rejected.reason().state());
        }
    }

    @Override
    public void answered(NodeId from, PeerReply.ReadReply held) {
        if (held.isKnown() && replies.isEmpty()) {
            failed(from, ReplicaState.FAILED);
            return;
        }
        boolean isFirst = stage == Stage.GATHERING && replies.isEmpty();
        if (isFirst && !mayHold(held.record().siblings().heapBytes())) {
            shard().happened(Event.REQUEST_SHED);
            end(); // so that it waits for no other reply
            answer(Failure.Overloaded.OVERLOADED);
            return;
        }
        try {
            replies.add(round.targetOf(from), held);
            hold(replies.merged().heapBytes());
        } catch (DivergedException _) {
            shard().happened(Event.REPLICAS_DIVERGED);
            failed(from, ReplicaState.FAILED);
            return;
        }
        if (!held.verified()) {
            shard().happened(Event.REPLICA_UNVERIFIED);
            shard().latencies().behind(from, shard().environment().nanos());
        }
        if (!round.targetOf(from).isPrimary()
                && !held.isKnown()
                && held.record().siblings().context().isEmpty()) {
            emptyFallbacks.add(from);
        }
        note(from, held.verified() ? ReplicaState.OK : ReplicaState.UNVERIFIED);
        proceed();
    }

    @Override
    public void failed(NodeId to, ReplicaState state) {
        note(to, state);
        proceed();
    }

    private void note(NodeId node, ReplicaState state) {
        round = round.with(node, state);
        tracer().heard(node, state);
    }

    private void proceed() {
        if (stage == Stage.GATHERING) {
            if (lacksContext() && wanted < round.quorum().n()) {
                shard().happened(Event.READ_WAITED_FOR_CONTEXT);
                wanted = round.quorum().n();
            }
            askOn();
            for (NodeId primary : awaitedPrimaries()) {
                if (stage == Stage.GATHERING && !round.wasAsked(primary)) {
                    ask(Target.primary(primary));
                }
            }
        }
        switch (stage) {
            case GATHERING -> {
                switch (progress()) {
                    case PENDING -> {}
                    case IMPOSSIBLE -> fail();
                    case MET -> {
                        if (awaitedPrimaries().isEmpty()) {
                            meet();
                        }
                    }
                }
            }
            case WRITING_BACK -> {}
            case ANSWERED -> finish();
        }
    }

    /**
     * The reachable primaries that have yet to respond, if the quorum depends on a fallback that
     * has no record. Such a fallback knows nothing of the writes that the primaries received.
     */
    private List<NodeId> awaitedPrimaries() {
        if (emptyFallbacks.isEmpty()) {
            return List.of();
        }
        Round informed = round;
        for (NodeId fallback : emptyFallbacks) {
            informed = informed.with(fallback, ReplicaState.FAILED);
        }
        if (informed.progress() == QuorumProgress.MET) {
            return List.of();
        }
        List<Target> asked = round.awaited();
        return order.stream()
                .filter(primary ->
                        !round.wasAsked(primary) || asked.contains(Target.primary(primary)))
                .filter(shard()::isReachable)
                .toList();
    }

    /** Whether enough have answered, and none of them knew all that the client has seen. */
    private boolean lacksContext() {
        CausalContext atLeast = request.atLeast();
        return atLeast != null
                && round.progress() == QuorumProgress.MET
                && !replies.merged().context().covers(atLeast);
    }

    /**
     * A read with a context fails if the replies do not cover it, even if they are all empty: the
     * write may be in a hint. {@link ClusterContextRead} then finds out whether it was purged
     * instead.
     */
    private QuorumProgress progress() {
        if (!lacksContext()) {
            return round.progress();
        }
        return round.isComplete() ? QuorumProgress.IMPOSSIBLE : QuorumProgress.PENDING;
    }

    private void meet() {
        Siblings merged = replies.merged();
        QuorumReceipt evidence = round.evidence(shard().self(), shard().epoch());
        boolean mustLast = round.quorum().overlapsItself() || restsOnNewcomer();
        if (!mustLast || isHeldByQuorums(merged)) {
            answerRead(merged, evidence);
            return;
        }
        stage = Stage.WRITING_BACK;
        shard().happened(Event.READ_WROTE_BACK);
        new WriteBack(
                        shard(),
                        request,
                        replies,
                        terms.forWriteBack(),
                        remainingNanos(),
                        failure -> {
                            if (failure == null) {
                                answerRead(merged, evidence);
                            } else {
                                answer(failure);
                            }
                        })
                .start();
    }

    private void answerRead(Siblings merged, QuorumReceipt evidence) {
        // A range read of a sloppy bucket asks only primaries, but needs no lease either.
        if (terms.isSloppy() || request.kind() == Quorum.Kind.SLOPPY || shard().mayServeStrict()) {
            answer(new ReadOutcome.Read(merged, evidence));
        } else {
            shard().happened(Event.LEASE_MISSING);
            answer(new Failure.NoLease(shard().self()));
        }
    }

    /** What a newcomer alone holds is lost if its coming is cancelled: no strict read shows it. */
    private boolean restsOnNewcomer() {
        NodeId newcomer = shard().rings().agreed().membership().newcomer();
        return newcomer != null && !terms.isSloppy() && replies.hasReplied(newcomer);
    }

    /** Whether every quorum of primaries will find it again, by whatever ring is in force. */
    private boolean isHeldByQuorums(Siblings merged) {
        boolean isByOneRing = shard().rings().writeLists(request.key(), terms.copies()).size() == 1;
        return replies.behind(merged).isEmpty() && (isByOneRing || merged.context().isEmpty());
    }

    private void fail() {
        shard().happened(Event.QUORUM_IMPOSSIBLE);
        answer(round.notMet(Failure.Outcome.NOTHING_DONE));
    }

    @Override
    protected void expired() {
        switch (stage) {
            case GATHERING -> {
                round = round.late();
                if (progress() == QuorumProgress.MET) {
                    meet();
                } else {
                    shard().happened(Event.REQUEST_TIMED_OUT);
                    answer(round.notMet(Failure.Outcome.NOTHING_DONE));
                }
            }
            case WRITING_BACK -> {}
            case ANSWERED -> repair();
        }
    }

    private void answer(ReadOutcome outcome) {
        stage = Stage.ANSWERED;
        listener().accept(outcome);
        finish();
    }

    /**
     * Late replies are waited for, as far as there is room, since whoever sends them may be behind.
     */
    private void finish() {
        boolean mayComeLate = !round.awaited().isEmpty() && remainingNanos() > 0;
        if (!hasEnded() && (!mayComeLate || !shard().inProgress().mayLinger(this))) {
            repair();
        }
    }

    private void repair() {
        end();
        shard().inProgress().lingersNoMore(this);
        Siblings merged = replies.merged();
        List<NodeId> behind = replies.behind(merged);
        if (round.isJoint()) {
            // Those that only an earlier n names get no new copies.
            behind.retainAll(round.primaries().subList(0, round.quorum().n()));
        }
        if (!behind.isEmpty() && !shard().inProgress().repairs().isFull()) {
            int copies = Math.max(replies.copies(), round.quorum().n());
            new ReadRepair(shard(), request.key()).start(behind, new SharedRecord(merged, copies));
        }
    }
}

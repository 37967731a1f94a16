package coterie.replication.strong;

import coterie.replication.api.RequestTrace;
import coterie.replication.shard.ShardContext;
import coterie.replication.strong.register.AcceptorReply;
import coterie.replication.strong.register.AcceptorRequest;
import coterie.replication.strong.register.AcceptorSet;
import coterie.replication.strong.register.Proposal;
import coterie.replication.strong.register.QuorumRead;
import coterie.replication.strong.register.Version;
import coterie.ring.Key;
import coterie.ring.NodeId;
import java.util.List;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Resolves a proposal by a quorum read. It queries the nearest majority, one replica for the value
 * and the others for their ballots. It queries the remaining replicas only if those disagree or are
 * slow.
 */
final class StrongRead implements AcceptorPoll.Listener {

    private final ShardContext shard;
    private final AcceptorSet electorate;
    private final QuorumRead reading;
    private final AcceptorPoll poll;
    private final Runnable unsettled;
    private ObjLongConsumer<Version> ages = (_, _) -> {};
    private List<NodeId> unasked = List.of();

    /**
     * @param unsettled runs where the replicas cannot tell what is chosen, or something is to
     *     change
     */
    StrongRead(
            ShardContext shard,
            StrongReplica own,
            Key key,
            Proposal proposal,
            long timeoutNanos,
            @Nullable RequestTrace trace,
            Runnable unsettled) {
        this.shard = shard;
        this.electorate = StrongPlacement.electorate(shard, key);
        this.reading = new QuorumRead(electorate, proposal, shard.clusterClock()::requireMillis);
        this.unsettled = unsettled;
        this.poll = new AcceptorPoll(shard, own, key, timeoutNanos, trace, this);
    }

    /**
     * Tells for how long the replicas have held their versions, before the proposal is answered.
     */
    StrongRead tellingAges(ObjLongConsumer<Version> listener) {
        ages = listener;
        return this;
    }

    @Override
    public void aged(Version version, long nanos) {
        ages.accept(version, nanos);
    }

    void start() {
        List<NodeId> order = shard.inOrderOfAsking(electorate.members());
        int first = electorate.majority();
        NodeId nearest = order.getFirst();
        unasked = order.subList(first, order.size());
        poll.ask(
                order.subList(0, first),
                node ->
                        node.equals(nearest)
                                ? AcceptorRequest.Read.READ
                                : AcceptorRequest.Read.OUTLINE);
        poll.hedgeAfter(shard.latencies().hedgeAfterNanos(order.get(first - 1)));
    }

    @Override
    public void askMore() {
        List<NodeId> others = unasked.stream().filter(shard::isInReach).toList();
        unasked = List.of();
        poll.ask(others, _ -> AcceptorRequest.Read.READ);
    }

    @Override
    public void said(NodeId from, AcceptorReply answer) {
        QuorumRead.Progress progress = QuorumRead.Progress.OPEN;
        if (answer instanceof AcceptorReply.Known known) {
            progress = reading.answered(from, known);
        }
        if (progress != QuorumRead.Progress.OPEN) {
            poll.stop();
        }
        if (progress == QuorumRead.Progress.UNSETTLED) {
            over();
        }
    }

    /** A proposer may be in the middle of a step, so it hears of this in a turn of its own. */
    @Override
    public void over() {
        shard.environment().after(0, unsettled);
    }
}

package coterie.features.strong;

import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.api.RequestTrace;
import coterie.cluster.register.Version;
import coterie.cluster.shard.ShardContext;
import coterie.features.strong.register.AcceptorReply;
import coterie.features.strong.register.AcceptorRequest;
import coterie.features.strong.register.AcceptorSet;
import coterie.features.strong.register.Proposal;
import coterie.features.strong.register.QuorumRead;
import coterie.features.strong.replica.StrongPlacement;
import coterie.features.strong.replica.StrongReplica;
import coterie.ring.Key;
import coterie.ring.NodeId;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Resolves a proposal by a quorum read. It queries the nearest majority, one replica for the value
 * and the others for their ballots. It queries the remaining replicas only if those disagree or are
 * slow.
 */
final class StrongRead implements AcceptorPoll.Listener {

    private final ShardContext shard;
    private final AcceptorSet acceptors;
    private final QuorumRead quorumRead;
    private final AcceptorPoll poll;
    private final Runnable onRoundNeeded;
    private ObjLongConsumer<Version> ageListener = (_, _) -> {};
    private Consumer<Map<NodeId, ReplicaState>> overloadListener;
    private List<NodeId> remainingReplicas = List.of();
    private int replies;

    /**
     * @param onRoundNeeded runs if the replies do not show which state is chosen, or if the
     *     proposal would change the register
     */
    StrongRead(
            ShardContext shard,
            StrongReplica localReplica,
            Key key,
            Proposal proposal,
            long timeoutNanos,
            @Nullable RequestTrace trace,
            Runnable onRoundNeeded) {
        this.shard = shard;
        this.acceptors = StrongPlacement.acceptorSet(shard, key);
        this.quorumRead =
                new QuorumRead(
                        acceptors, proposal, shard.clusterClock()::trustedMillisOrRequestGrant);
        this.onRoundNeeded = onRoundNeeded;
        this.overloadListener = _ -> onRoundNeeded.run();
        this.poll = new AcceptorPoll(shard, localReplica, key, timeoutNanos, trace, this);
    }

    /**
     * Sets a listener that receives how long each replica has held its version, before the proposal
     * completes.
     */
    StrongRead withAgeListener(ObjLongConsumer<Version> listener) {
        ageListener = listener;
        return this;
    }

    /**
     * Sets a listener that runs instead of a round if there was no memory for the value. A round
     * would need several more copies of it.
     */
    StrongRead withOverloadListener(Consumer<Map<NodeId, ReplicaState>> listener) {
        overloadListener = listener;
        return this;
    }

    @Override
    public void onVersionAge(Version version, long nanos) {
        ageListener.accept(version, nanos);
    }

    void start() {
        if (!poll.reserveOrShed()) {
            return;
        }
        List<NodeId> nearestFirst = shard.peers().rank(acceptors.members());
        int majority = acceptors.majority();
        NodeId nearest = nearestFirst.getFirst();
        remainingReplicas = nearestFirst.subList(majority, nearestFirst.size());
        poll.sendTo(
                nearestFirst.subList(0, majority),
                node ->
                        node.equals(nearest)
                                ? AcceptorRequest.Read.READ
                                : AcceptorRequest.Read.WITHOUT_VALUE);
        poll.hedgeAfter(shard.peers().hedgeDelayNanos(nearestFirst.get(majority - 1)));
    }

    @Override
    public void onMoreRepliesNeeded() {
        List<NodeId> others = remainingReplicas.stream().filter(shard::isResponsive).toList();
        remainingReplicas = List.of();
        poll.sendTo(others, _ -> AcceptorRequest.Read.READ);
    }

    @Override
    public void onReply(NodeId from, AcceptorReply reply) {
        QuorumRead.Progress progress = QuorumRead.Progress.PENDING;
        if (reply instanceof AcceptorReply.CurrentState stateReply) {
            progress = quorumRead.onReply(from, stateReply);
        }
        if (progress != QuorumRead.Progress.PENDING) {
            poll.stop();
        } else if (++replies == acceptors.majority()) {
            // A round needs only this majority, so a stalled replica is not worth a long wait.
            poll.finishAfter(
                    acceptors.members().stream()
                            .mapToLong(shard.peers()::bypassDelayNanos)
                            .max()
                            .orElseThrow());
        }
        if (progress == QuorumRead.Progress.NEEDS_ROUND) {
            onFinished();
        }
    }

    /** Notifies in a separate task, because the proposer may be in the middle of a state change. */
    @Override
    public void onFinished() {
        shard.environment()
                .schedule(
                        0,
                        poll.isShed()
                                ? () -> overloadListener.accept(poll.replicaStates())
                                : onRoundNeeded);
    }
}

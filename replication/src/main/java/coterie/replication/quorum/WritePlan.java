package coterie.replication.quorum;

import coterie.cluster.api.Failure;
import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.PutRequest;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.shard.Availability;
import coterie.cluster.shard.ShardContext;
import coterie.ring.NodeId;
import coterie.ring.Target;
import coterie.ring.Topology;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Selects the targets of a write in the active rings: each primary, or a fallback that is more
 * likely to respond.
 *
 * @param self this node, as a primary or as the fallback for one
 */
record WritePlan(ShardContext shard, PutRequest request, QuorumSpec quorum, Target self) {

    /**
     * Whether this node may coordinate the write as a fallback, and store it as a hint. Map updates
     * and restores are excluded, because counter folding cannot tell when a running total in a hint
     * is final.
     */
    static boolean mayCoordinateAsFallback(
            ShardContext shard, PutRequest request, QuorumSpec quorum) {
        return quorum.isSloppy()
                && canHoldHints(shard, shard.self())
                && !(request.action() instanceof KeyWrite.UpdateMap)
                && !(request.action() instanceof KeyWrite.Restore);
    }

    /**
     * Whether the node may act as a fallback. A joining or leaving node may not, because it could
     * leave the cluster before it delivers its hints.
     */
    private static boolean canHoldHints(ShardContext shard, NodeId node) {
        return shard.areHintsEnabled() && shard.rings().topology().isActiveInAllRings(node);
    }

    /**
     * Returns a round in which all targets are pending. If this node began as a fallback and a ring
     * change has made it a primary, it is targeted as a primary.
     */
    Round newRound(boolean usesFallbacks) {
        Round round = Round.of(shard.placement().writeLists(request.key(), quorum), quorum);
        Topology topology = shard.rings().topology();
        if (topology.hasSeveralRegions()) {
            round.addRecipients(
                    topology.writeReplicas(
                            shard.rings().partitionOf(request.key()), quorum.primaryCount()));
        }
        Target local =
                round.recipients().contains(self.node()) ? Target.primary(self.node()) : self;
        round.setState(local, ReplicaState.PENDING);
        // Primaries that are down get their fallbacks first. There may be too few for all, and a
        // primary that is merely unresponsive may still reply itself.
        List<NodeId> replaceable = new ArrayList<>(0);
        int downCount = 0;
        for (NodeId node : round.recipients()) {
            if (node.equals(local.intendedPrimary())) {
                continue;
            }
            if (!usesFallbacks || isResponsive(node) || !round.primaries().contains(node)) {
                round.setState(Target.primary(node), ReplicaState.PENDING);
            } else {
                replaceable.add(isDown(node) ? downCount++ : replaceable.size(), node);
            }
        }
        for (NodeId primary : replaceable) {
            Target target = nextTargetFor(primary, round);
            round.setState(target == null ? Target.primary(primary) : target, ReplicaState.PENDING);
        }
        return round;
    }

    /** The most promising node for the primary's position that has not been contacted, or null. */
    @Nullable Target nextTargetFor(NodeId primary, Round round) {
        Target fallback =
                round.nextFallbackFor(
                        primary, node -> isResponsive(node) && canHoldHints(shard, node));
        if (fallback != null) {
            return fallback;
        }
        return !round.wasContacted(primary) && !isDown(primary)
                ? Target.primary(primary)
                : round.nextFallbackFor(
                        primary, node -> !isDown(node) && canHoldHints(shard, node));
    }

    /** Returns the failure if the targets that are down make the quorum impossible. */
    @Nullable Failure certainFailure(Round planned) {
        Round expected = planned;
        for (Target target : planned.awaitedTargets()) {
            if (isDown(target.node())) {
                expected =
                        expected.withState(
                                target,
                                shard.isReachable(target.node())
                                        ? ReplicaState.FULL
                                        : ReplicaState.UNREACHABLE);
            }
        }
        return expected.progress() == QuorumProgress.IMPOSSIBLE ? expected.notApplied() : null;
    }

    boolean isResponsive(NodeId node) {
        return availabilityOf(node).isBetterThan(Availability.UNRESPONSIVE);
    }

    private boolean isDown(NodeId node) {
        return availabilityOf(node) == Availability.DOWN;
    }

    /**
     * This node always counts as available, because its storage will itself reject a write that it
     * cannot store.
     */
    private Availability availabilityOf(NodeId node) {
        return node.equals(self.node())
                ? Availability.AVAILABLE
                : shard.peers().availabilityFor(request.action(), node);
    }
}

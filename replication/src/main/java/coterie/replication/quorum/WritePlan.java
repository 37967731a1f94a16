package coterie.replication.quorum;

import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.api.QuorumSpec;
import coterie.replication.shard.ShardContext;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.Target;
import coterie.ring.Topology;
import org.jspecify.annotations.Nullable;

/**
 * Selects the targets of a write in the active rings: each primary, or a fallback if the primary is
 * unreachable.
 */
final class WritePlan {

    private WritePlan() {}

    /**
     * Returns a round in which all targets are pending. If this node began as a fallback and a ring
     * change has made it a primary, it is targeted as a primary.
     *
     * @param self this node, as a primary or as the fallback for one
     */
    static Round of(ShardContext shard, Key key, QuorumSpec quorum, Target self) {
        Round plan = newRound(shard, key, quorum);
        Target localTarget =
                plan.recipients().contains(self.node()) ? Target.primary(self.node()) : self;
        plan = plan.withState(localTarget, ReplicaState.PENDING);
        for (NodeId recipient : plan.recipients()) {
            if (!recipient.equals(localTarget.intendedPrimary())) {
                Target fallback =
                        isAvailable(shard, recipient) || !plan.primaries().contains(recipient)
                                ? null
                                : nextFallbackFor(shard, recipient, plan);
                Target target = fallback == null ? Target.primary(recipient) : fallback;
                plan = plan.withState(target, ReplicaState.PENDING);
            }
        }
        return plan;
    }

    /** Returns a round in which all replicas are pending, whether they are reachable or not. */
    static Round ofPrimaries(ShardContext shard, Key key, QuorumSpec quorum, Target self) {
        Round plan = newRound(shard, key, quorum).withState(self, ReplicaState.PENDING);
        for (NodeId recipient : plan.recipients()) {
            plan = plan.withState(Target.primary(recipient), ReplicaState.PENDING);
        }
        return plan;
    }

    private static Round newRound(ShardContext shard, Key key, QuorumSpec quorum) {
        Round round = Round.of(shard.placement().writeLists(key, quorum), quorum);
        Topology topology = shard.rings().topology();
        return topology.hasSeveralRegions()
                ? round.withRecipients(
                        topology.writeReplicas(
                                shard.rings().partitionOf(key), quorum.maxReplicaCount()))
                : round;
    }

    static boolean isAvailable(ShardContext shard, NodeId node) {
        return node.equals(shard.self()) || shard.isResponsive(node);
    }

    /** Returns null if no fallback remains or hints are disabled. */
    static @Nullable Target nextFallbackFor(ShardContext shard, NodeId primary, Round plan) {
        return shard.areHintsEnabled()
                ? plan.nextFallbackFor(primary, node -> canBeFallback(shard, node))
                : null;
    }

    /**
     * Excludes joining and leaving nodes, which could leave the cluster before they deliver the
     * hint.
     */
    private static boolean canBeFallback(ShardContext shard, NodeId node) {
        return shard.rings().topology().isActiveInAllRings(node)
                && !node.equals(shard.self())
                && shard.isResponsive(node);
    }
}

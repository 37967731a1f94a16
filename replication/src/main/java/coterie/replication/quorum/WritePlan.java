package coterie.replication.quorum;

import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.api.QuorumSpec;
import coterie.replication.shard.ShardContext;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.Target;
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
        Round plan =
                Round.of(shard.rings().writePreferenceLists(key, quorum.maxReplicaCount()), quorum);
        Target localTarget =
                plan.primaries().contains(self.node()) ? Target.primary(self.node()) : self;
        plan = plan.withState(localTarget, ReplicaState.PENDING);
        for (NodeId primary : plan.primaries()) {
            if (!primary.equals(localTarget.intendedPrimary())) {
                Target fallback =
                        isAvailable(shard, primary) ? null : nextFallbackFor(shard, primary, plan);
                Target target = fallback == null ? Target.primary(primary) : fallback;
                plan = plan.withState(target, ReplicaState.PENDING);
            }
        }
        return plan;
    }

    /** Returns a round in which all primaries are pending, whether they are reachable or not. */
    static Round ofPrimaries(ShardContext shard, Key key, QuorumSpec quorum, Target self) {
        Round plan =
                Round.of(shard.rings().writePreferenceLists(key, quorum.maxReplicaCount()), quorum)
                        .withState(self, ReplicaState.PENDING);
        for (NodeId primary : plan.primaries()) {
            plan = plan.withState(Target.primary(primary), ReplicaState.PENDING);
        }
        return plan;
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

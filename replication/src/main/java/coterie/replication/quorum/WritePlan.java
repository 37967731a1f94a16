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
     * The round in which all of them are awaited. Where this node has stood in for a primary and
     * has become one itself, it gets the write as one.
     *
     * @param self this node as a primary, or the primary for which it stands in
     */
    static Round of(ShardContext shard, Key key, QuorumSpec terms, Target self) {
        Round plan = Round.of(shard.rings().writeLists(key, terms.copies()), terms);
        Target own = plan.primaries().contains(self.node()) ? Target.primary(self.node()) : self;
        plan = plan.with(own, ReplicaState.PENDING);
        for (NodeId primary : plan.primaries()) {
            if (!primary.equals(own.place())) {
                Target standIn = isThere(shard, primary) ? null : standInFor(shard, primary, plan);
                Target target = standIn == null ? Target.primary(primary) : standIn;
                plan = plan.with(target, ReplicaState.PENDING);
            }
        }
        return plan;
    }

    static boolean isThere(ShardContext shard, NodeId node) {
        return node.equals(shard.self()) || shard.isInReach(node);
    }

    /** The next fallback for the primary, or null if there is none. */
    static @Nullable Target standInFor(ShardContext shard, NodeId primary, Round plan) {
        return shard.takesHints()
                ? plan.standInFor(primary, node -> mayStandIn(shard, node))
                : null;
    }

    /** One that comes or goes may be gone before it has brought away what it was to keep. */
    private static boolean mayStandIn(ShardContext shard, NodeId node) {
        return shard.rings().topology().isSettledMember(node)
                && !node.equals(shard.self())
                && shard.isInReach(node);
    }
}

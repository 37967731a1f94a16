package coterie.features.strong;

import coterie.cluster.shard.ShardContext;
import coterie.features.strong.replica.StrongPlacement;
import coterie.ring.Key;
import coterie.ring.MemberState;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Orders the nodes that may propose for a strong key. All nodes use the same order, so proposers
 * rarely compete.
 */
final class ProposerSelector {

    /**
     * How long a node stays last in the order after it failed to serve a key. Trying it sooner
     * would interrupt the rounds of the proposer that took over.
     */
    private static final long AVOID_NANOS = 3_000_000_000L;

    private final ShardContext shard;
    private final Map<NodeId, Long> avoidedUntilNanos = new TreeMap<>();

    ProposerSelector(ShardContext shard) {
        this.shard = shard;
    }

    /** The key's reachable primaries, in the order in which they are tried. */
    Deque<NodeId> candidates(Key key) {
        Deque<NodeId> candidates =
                new ArrayDeque<>(
                        StrongPlacement.acceptorSet(shard, key).primariesByRing().getFirst());
        candidates.removeIf(node -> !node.equals(shard.self()) && !shard.isResponsive(node));
        avoidedUntilNanos.values().removeIf(this::hasPassed);
        if (candidates.stream().anyMatch(this::isAvoided)) {
            List<NodeId> avoided = candidates.stream().filter(this::isAvoided).toList();
            candidates.removeAll(avoided);
            candidates.addAll(avoided);
        }
        return candidates;
    }

    private boolean hasPassed(long nanos) {
        return shard.environment().nanos() - nanos >= 0;
    }

    /**
     * Temporarily moves a node to the end of the order because it was not ready, for example for
     * lack of cluster time.
     */
    void avoid(NodeId node) {
        avoidedUntilNanos.put(node, shard.environment().nanos() + AVOID_NANOS);
    }

    boolean isInOtherRegion(@Nullable NodeId node) {
        Membership membership = shard.rings().metadata().membership();
        return node != null
                && shard.rings().topology().hasSeveralRegions()
                && !membership.regionOf(node).equals(membership.regionOf(shard.self()));
    }

    /** A leaving member is disconnected without notice, in the middle of its proposals. */
    private boolean isAvoided(NodeId node) {
        return avoidedUntilNanos.containsKey(node)
                || !shard.peers().isAvailable(node)
                || shard.rings().metadata().membership().states().get(node) == MemberState.LEAVING;
    }
}

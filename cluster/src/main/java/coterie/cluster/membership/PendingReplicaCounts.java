package coterie.cluster.membership;

import coterie.ring.Epoch;
import coterie.ring.IncomingReplica;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PendingRingChange;
import coterie.ring.PendingRingChange.Step;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Counts the replicas that each member must create before reads can switch to the new ring. The
 * counts are computed once per epoch, because that walks both rings.
 */
final class PendingReplicaCounts {

    private @Nullable Epoch epoch;
    private SortedMap<NodeId, Integer> counts = Collections.emptySortedMap();

    /**
     * The non-zero counts by member. Empty except in the first step of a ring change that is not
     * cancelled.
     */
    SortedMap<NodeId, Integer> countsFor(Membership membership) {
        if (!membership.epoch().equals(epoch)) {
            epoch = membership.epoch();
            counts = Collections.unmodifiableSortedMap(compute(membership));
        }
        return counts;
    }

    private static SortedMap<NodeId, Integer> compute(Membership membership) {
        SortedMap<NodeId, Integer> counts = new TreeMap<>();
        PendingRingChange change = membership.pendingChange();
        if (change != null && change.step() == Step.BEGIN && !change.isCancelled()) {
            IncomingReplica.between(membership.ring(), change.targetRing())
                    .forEach(replica -> counts.merge(replica.node(), 1, Integer::sum));
        }
        return counts;
    }
}

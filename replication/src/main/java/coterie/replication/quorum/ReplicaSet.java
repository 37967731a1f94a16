package coterie.replication.quorum;

import coterie.replication.api.Quorum;
import coterie.replication.api.QuorumSpec;
import coterie.replication.api.ReplicaCount;
import coterie.ring.NodeId;
import coterie.ring.PreferenceList;
import java.util.List;

/**
 * The replicas of a key in one ring, and how many of them must respond.
 *
 * @param quorum of the primaries
 * @param primaries as many as the quorum's N
 * @param fallbacks the nodes that may replace primaries, in order; empty for a strict quorum
 */
record ReplicaSet(Quorum quorum, List<NodeId> primaries, List<NodeId> fallbacks) {

    ReplicaSet {
        if (primaries.size() != quorum.n()) {
            throw new IllegalArgumentException(primaries.size() + " primaries for " + quorum);
        }
    }

    /**
     * @param spec of the request; where the list has fewer primaries, they count as N, and where it
     *     has more, the first N count
     */
    static ReplicaSet of(PreferenceList list, QuorumSpec spec) {
        Quorum quorum = spec.resolve(list.n());
        return new ReplicaSet(
                quorum,
                quorum.n() == list.n() ? list.primaries() : list.primaries().subList(0, quorum.n()),
                spec.isSloppy() ? list.fallbacks() : List.of());
    }

    /** A majority of the first n of the list, or of all where it is shorter. */
    static ReplicaSet majorityOf(PreferenceList list, int n) {
        int size = Math.min(n, list.size());
        return new ReplicaSet(
                new Quorum(size, ReplicaCount.Symbolic.QUORUM.resolve(size), Quorum.Kind.STRICT),
                list.all().subList(0, size),
                List.of());
    }
}

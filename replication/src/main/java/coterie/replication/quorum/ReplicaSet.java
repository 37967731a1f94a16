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
 * @param primaries exactly N nodes
 * @param fallbacks the nodes that may replace primaries, in order; empty for a strict quorum
 */
record ReplicaSet(Quorum quorum, List<NodeId> primaries, List<NodeId> fallbacks) {

    ReplicaSet {
        if (primaries.size() != quorum.n()) {
            throw new IllegalArgumentException(
                    "primary count " + primaries.size() + " differs from the N of " + quorum);
        }
    }

    /**
     * Takes the first N primaries of the list. If the list has fewer, N is reduced to their number.
     */
    static ReplicaSet of(PreferenceList list, QuorumSpec spec) {
        Quorum quorum = spec.resolve(list.n());
        return new ReplicaSet(
                quorum,
                quorum.n() == list.n() ? list.primaries() : list.primaries().subList(0, quorum.n()),
                spec.isSloppy() ? list.fallbacks() : List.of());
    }

    /** Requires a majority of the list's first n nodes, or of the whole list if it is shorter. */
    static ReplicaSet majorityOf(PreferenceList list, int n) {
        int size = Math.min(n, list.size());
        return new ReplicaSet(
                new Quorum(size, ReplicaCount.Symbolic.QUORUM.resolve(size), Quorum.Kind.STRICT),
                list.all().subList(0, size),
                List.of());
    }
}

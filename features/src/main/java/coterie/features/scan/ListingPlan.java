package coterie.features.scan;

import coterie.cluster.api.Coverage;
import coterie.cluster.bucket.QuorumSpec;
import coterie.replication.quorum.ReplicaSet;
import coterie.ring.NodeId;
import coterie.ring.PreferenceList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The replicas of a partition that a listing queries, and which of them it can do without. The
 * methods take the replicas that have responded, each with whether it is verified.
 */
interface ListingPlan {

    List<NodeId> replicas();

    /** How many replicas are queried at a time. The others are spares. */
    int streamCount();

    boolean canSucceedWith(Map<NodeId, Boolean> responses);

    /** Returns a quorum without which the listing may miss keys, or null if it has them all. */
    default @Nullable ReplicaSet uncoveredSet(Map<NodeId, Boolean> responses) {
        return null;
    }

    default Coverage coverageOf(Map<NodeId, Boolean> responses) {
        return Coverage.COMPLETE;
    }

    /** Whether a key that a replica omits needs a {@link DeletedKeyCheck}. */
    default boolean disputesByOmission() {
        return false;
    }

    /** Queries only as many replicas as it needs. */
    record AnyQuorum(List<NodeId> replicas, int streamCount) implements ListingPlan {

        static AnyQuorum of(QuorumSpec quorum, PreferenceList list) {
            return new AnyQuorum(list.primaries(), quorum.resolve(list.n()).required());
        }

        @Override
        public boolean canSucceedWith(Map<NodeId, Boolean> responses) {
            return responses.size() >= streamCount;
        }
    }
}

package coterie.replication.repair;

import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.StoredRecord;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Selects the records of a partition that two replicas must both hold, by a minimum replication
 * factor.
 *
 * <p>The replica at index i of the preference list holds the records with more than i copies. Two
 * replicas therefore share the records with more than max(i, j) copies.
 *
 * @param partition the partition
 * @param peer the other replica
 * @param minCopies the minimum replication factor
 */
public record CommonRecords(PartitionId partition, NodeId peer, int minCopies) {

    /**
     * What two nodes have in common, or null if one of them is no replica.
     *
     * @param replicas all that may be one, in the order of the preference list, at most {@value
     *     StoredRecord#MAX_COPIES}
     */
    public static @Nullable CommonRecords of(
            PartitionId partition, List<NodeId> replicas, NodeId self, NodeId peer) {
        int own = replicas.indexOf(self);
        int others = replicas.indexOf(peer);
        return own < 0 || others < 0 || own == others
                ? null
                : new CommonRecords(partition, peer, Math.max(own, others) + 1);
    }
}

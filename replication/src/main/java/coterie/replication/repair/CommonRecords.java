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
 * @param minReplicaCount the minimum replication factor
 */
public record CommonRecords(PartitionId partition, NodeId peer, int minReplicaCount) {

    /**
     * What two nodes have in common, or null if one of them is no replica.
     *
     * @param replicas all that may be one, in the order of the preference list, at most {@value
     *     StoredRecord#MAX_REPLICA_COUNT}
     */
    public static @Nullable CommonRecords of(
            PartitionId partition, List<NodeId> replicas, NodeId self, NodeId peer) {
        int selfIndex = replicas.indexOf(self);
        int peerIndex = replicas.indexOf(peer);
        return selfIndex < 0 || peerIndex < 0 || selfIndex == peerIndex
                ? null
                : new CommonRecords(partition, peer, Math.max(selfIndex, peerIndex) + 1);
    }
}

package coterie.replication.repair;

import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.StoredRecord;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Selects the records of a partition that two replicas must both hold, by a minimum replica count
 * (N).
 *
 * <p>The replica at index i of the preference list holds the records whose N exceeds i. Two
 * replicas therefore share the records whose N exceeds max(i, j).
 */
public record CommonRecords(PartitionId partition, NodeId peer, int minReplicaCount) {

    /**
     * Returns the records that two nodes share, or null unless they are two different replicas.
     *
     * @param replicas all possible replicas in preference order, at most {@value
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

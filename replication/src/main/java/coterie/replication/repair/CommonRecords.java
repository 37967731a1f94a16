package coterie.replication.repair;

import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Replicas;
import org.jspecify.annotations.Nullable;

/**
 * Selects the records of a partition that two replicas must both hold, by a minimum replica count
 * (N).
 *
 * <p>The replica at position i holds the records whose N exceeds i. Two replicas therefore share
 * the records whose N exceeds max(i, j).
 */
public record CommonRecords(PartitionId partition, NodeId peer, int minReplicaCount) {

    /** Returns the records that two nodes share, or null unless they are two different replicas. */
    public static @Nullable CommonRecords of(
            PartitionId partition, Replicas replicas, NodeId self, NodeId peer) {
        int lastPosition = Math.max(replicas.position(self), replicas.position(peer));
        return lastPosition == Replicas.MAX_COUNT || self.equals(peer)
                ? null
                : new CommonRecords(partition, peer, lastPosition + 1);
    }
}

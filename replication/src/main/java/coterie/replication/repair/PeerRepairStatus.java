package coterie.replication.repair;

import coterie.ring.NodeId;
import coterie.ring.PartitionId;

/**
 * The anti-entropy status of one partition with one peer.
 *
 * @param partition the partition
 * @param peer the other replica
 * @param verifiedAtMillis the local wall-clock time at which the pair was last verified, or 0 if
 *     not since the process started
 * @param lastOutcome how the last repair ended, as an {@link RepairSession.Outcome}, or empty
 *     before the first one
 */
public record PeerRepairStatus(
        PartitionId partition, NodeId peer, long verifiedAtMillis, String lastOutcome) {}

package coterie.replication.repair;

import coterie.ring.NodeId;
import coterie.ring.PartitionId;

/**
 * The anti-entropy status of one partition with one peer.
 *
 * @param verifiedAtMillis the local wall-clock time at which the pair was last verified, or 0 if
 *     not since the process started
 * @param lastOutcome the name of the last session's {@link RepairSession.Outcome}, or empty before
 *     the first session
 */
public record PeerRepairStatus(
        PartitionId partition, NodeId peer, long verifiedAtMillis, String lastOutcome) {}

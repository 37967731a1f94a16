package coterie.storage.row;

import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import java.util.Comparator;

/**
 * A durable marker that a partition needs anti-entropy repair with a peer. The two replicas may
 * differ, and only a full comparison can tell.
 *
 * @param partition the partition to repair
 * @param peer the replica to compare with
 * @param reason why the repair is needed
 */
public record PendingRepair(PartitionId partition, NodeId peer, Reason reason)
        implements Comparable<PendingRepair> {

    /** The reason why a repair is pending. The constants are in their on-disk order. */
    public enum Reason {
        /** The peer may lack a write whose hint this shard dropped or lost. */
        MISSED_HINT,
        /** This shard may have lost data that the peer stores. */
        POSSIBLE_DATA_LOSS,
        /** The row is not a repair, but stores a {@link LossMarker}. */
        LOSS_MARKER
    }

    private static final Comparator<PendingRepair> ORDER =
            Comparator.comparing(PendingRepair::partition)
                    .thenComparing(PendingRepair::reason)
                    .thenComparing(PendingRepair::peer);

    /**
     * A possible data loss that is recorded without knowing the ring. Like any repair with a node
     * that is no replica, it is replaced by repairs with all current replicas.
     */
    public static PendingRepair withUnknownPeer(PartitionId partition) {
        return new PendingRepair(partition, new NodeId("unknown-peer"), Reason.POSSIBLE_DATA_LOSS);
    }

    /** Orders by partition, reason and peer. */
    @Override
    public int compareTo(PendingRepair other) {
        return ORDER.compare(this, other);
    }
}

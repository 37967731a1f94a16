package coterie.storage;

import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A durable note that corruption has cost a partition records. It is stored as a pending repair
 * with a peer that does not exist, which older releases replace by a comparison with all replicas.
 */
public enum LossMarker {
    /** Some records are {@linkplain RecordLookup#isLost lost}, and no replica had them. */
    KEYS("--lost-keys"),
    /** Records with unknown keys are gone, and the other replicas may still have them. */
    LOCAL_COPIES("--lost-local-copies"),
    /** Records with unknown keys are gone, and some may have had N = 1. */
    SINGLE_COPIES("--lost-single-copies"),
    /** Records with unknown keys are gone from every replica. */
    ALL_COPIES("--lost-all-copies");

    private final String peerName;

    LossMarker(String peerName) {
        this.peerName = peerName;
    }

    /** The row that marks the partition. */
    public PendingRepair in(PartitionId partition) {
        return new PendingRepair(partition, new NodeId(peerName), PendingRepair.Reason.LOSS_MARKER);
    }

    /** Returns null for the peer of an ordinary pending repair. */
    public static @Nullable LossMarker ofPeer(NodeId peer) {
        for (LossMarker marker : values()) {
            if (marker.peerName.equals(peer.value())) {
                return marker;
            }
        }
        return null;
    }

    /** The rows for a partition that has just lost records whose keys are unknown. */
    public static List<PendingRepair> forUnknownKeys(
            PartitionId partition, boolean hadSingleCopies) {
        return hadSingleCopies
                ? List.of(LOCAL_COPIES.in(partition), SINGLE_COPIES.in(partition))
                : List.of(LOCAL_COPIES.in(partition));
    }
}

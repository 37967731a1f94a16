package coterie.replication.repair;

import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import java.util.Comparator;

/** A partition, and a peer that also replicates it. */
public record PartitionPeer(PartitionId partition, NodeId peer)
        implements Comparable<PartitionPeer> {

    private static final Comparator<PartitionPeer> ORDER =
            Comparator.comparing(PartitionPeer::partition).thenComparing(PartitionPeer::peer);

    /** Orders by partition, then by peer. */
    @Override
    public int compareTo(PartitionPeer other) {
        return ORDER.compare(this, other);
    }
}

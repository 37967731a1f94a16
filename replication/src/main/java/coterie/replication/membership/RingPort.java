package coterie.replication.membership;

import coterie.replication.shard.ClusterClock;
import coterie.replication.transport.message.TransferStatus;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import org.jspecify.annotations.Nullable;

/** The node services that {@link RingController} needs. Used on the first shard's mailbox. */
public interface RingPort {

    /**
     * How far all shards of the node are together, at the epoch by which all of them go, each
     * request that is in progress among them; or null while they pass from one to another.
     */
    @Nullable TransferStatus transfers();

    /** Every member has come to the epoch, with which a change of the ring begins. */
    void allowFetching(Epoch epoch);

    /** Whether the member is held for alive. */
    boolean isReachable(NodeId member);

    /** The node's cluster time. */
    ClusterClock clock();
}

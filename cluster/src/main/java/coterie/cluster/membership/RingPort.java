package coterie.cluster.membership;

import coterie.cluster.environment.ClusterClock;
import coterie.cluster.message.TransferStatus;
import coterie.cluster.status.Health;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import org.jspecify.annotations.Nullable;

/** The node services that {@link RingController} needs. Used on the first shard's mailbox. */
public interface RingPort {

    /**
     * The combined progress of the node's shards in the epoch that all of them and their in-flight
     * requests use. Null while the shards are switching epochs.
     */
    @Nullable TransferStatus transfers();

    /**
     * Called when every member has reached the epoch. If it begins a ring change, new replicas may
     * now fetch their data.
     */
    void allowFetching(Epoch epoch);

    /** Whether the failure detector considers the member reachable. */
    boolean isReachable(NodeId member);

    /** See {@link ClusterView#healthOf}. */
    Health healthOf(NodeId member);

    /** How often this node has been paused. */
    long pauseCount();

    /** The node's cluster time. */
    ClusterClock clock();
}

package coterie.cluster.membership;

import coterie.cluster.bucket.Quorum;
import coterie.cluster.message.TransferStatus;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Credential;
import coterie.cluster.status.Health;
import coterie.cluster.status.SlowRequest;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.PreferenceList;
import coterie.ring.Ring;
import coterie.ring.Topology;
import coterie.storage.version.Value;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One node's view of the cluster's metadata and of its members' reachability. Thread-safe. */
public interface ClusterView {

    /** This node's id. */
    NodeId self();

    /** The latest cluster metadata that this node knows. */
    ClusterMetadata metadata();

    /** The credentials that are in force. A revocation does not wait for a full or slow disk. */
    default Map<String, Credential> credentials() {
        return metadata().credentials();
    }

    /** The rings that this node's requests use. */
    Topology topology();

    /** The ring that this node's reads use. */
    default Ring ring() {
        return topology().readRing();
    }

    /** Returns the list in which a request of this kind counts its quorum on this node. */
    default PreferenceList preferenceList(PartitionId partition, int n, Quorum.Kind kind) {
        return kind.usesLocalList()
                ? ring().localPreferenceList(partition, n, metadata().membership().regionOf(self()))
                : ring().preferenceList(partition, n);
    }

    /** How many members may hold partitions, which limits N. */
    default int eligibleOwnerCount() {
        return ring().nonStandbyCount();
    }

    /** Whether this node considers the member reachable. A node can always reach itself. */
    boolean isReachable(NodeId member);

    /** The health of this node, or the last that a connected member has reported. */
    default Health healthOf(NodeId member) {
        return Health.HEALTHY;
    }

    /** Whether this node lets fallbacks store writes. */
    default boolean areHintsEnabled() {
        return true;
    }

    /** Whether a request that arrives now may have waited through a pause of this node. */
    default boolean mayHaveBacklog() {
        return false;
    }

    /** Tells the other members, whose callers may be the cause. */
    default void reportSlowRequest(SlowRequest request) {}

    /** The listener receives the other members' reports, on any thread. */
    default void setSlowRequestListener(Consumer<SlowRequest> listener) {}

    /** The estimated 95th percentile of a connected peer's read latency, and otherwise 0. */
    default long readLatencyNanos(NodeId peer) {
        return 0;
    }

    /**
     * The cluster-wide progress of the current ring change, as last reported by the leader: the
     * remaining fetches, handovers and drops, the transferred keys and bytes, and up to {@link
     * coterie.cluster.message.LeaseGrant#MAX_LISTED_TRANSFERS} running transfers. The report may be
     * from an earlier epoch. Null before the first report.
     */
    default @Nullable TransferStatus ringChangeProgress() {
        return null;
    }

    /** Approximately how long the member has been unreachable, or 0 if it is reachable. */
    default long unreachableNanos(NodeId member) {
        return 0;
    }

    /** The members that must confirm that this node's copied data directory is current. */
    default List<NodeId> membersAwaitedForRollbackCheck() {
        return List.of();
    }

    /** Stops waiting for the {@link #membersAwaitedForRollbackCheck}, at an operator's request. */
    default void trustCopiedDirectory() {}

    /**
     * The cluster time from which a time to live counts. If this node may not write an expiry yet,
     * it requests the time and returns {@link Value#NO_TIME}.
     */
    default long clusterMillis() {
        return Value.NO_TIME;
    }

    default ClockStatus clockStatus() {
        return ClockStatus.HEALTHY;
    }
}

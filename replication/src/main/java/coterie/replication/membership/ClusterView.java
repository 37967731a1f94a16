package coterie.replication.membership;

import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.transport.message.TransferStatus;
import coterie.ring.Epoch;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.ring.Topology;
import coterie.storage.version.Value;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One node's view of the cluster's metadata and of its members' reachability. Thread-safe. */
public interface ClusterView {

    /** The node that looks. */
    NodeId self();

    /** What the cluster agreed on, as far as it knows. */
    ClusterMetadata metadata();

    /** The rings that its requests go by. */
    Topology topology();

    /** The ring that its reads go by. */
    default Ring ring() {
        return topology().readRing();
    }

    /** How many members may hold partitions, which limits N. */
    default int eligibleOwnerCount() {
        List<Member> members = ring().members();
        int count = 0;
        for (int i = 0; i < members.size(); i++) {
            count += members.get(i).canOwnPartitions() ? 1 : 0;
        }
        return count;
    }

    /**
     * Whether it holds the member for alive, by its own experience. A node is always reachable to
     * itself.
     */
    boolean isReachable(NodeId member);

    /**
     * The epoch of the newest ring that any member was heard to go by, at least this node's own.
     */
    Epoch highestKnownEpoch();

    /**
     * How far all members are together with the change of the ring in progress, as the one that
     * leads told last: what is left to fetch, to hand over and to drop, the keys and bytes done,
     * and what runs now, {@link
     * coterie.replication.transport.message.LeaseGrant#MAX_LISTED_TRANSFERS} transfers at most.
     * Null if it has told nothing yet; it may have told it of an earlier epoch.
     */
    default @Nullable TransferStatus ringChangeProgress() {
        return null;
    }

    /** For how long this node has not reached the member, about; 0 if it does. */
    default long unreachableNanos(NodeId member) {
        return 0;
    }

    /** The members that must confirm that this node's copied data directory is current. */
    default List<NodeId> membersAwaitedForRollbackCheck() {
        return List.of();
    }

    /** Stops waiting for the {@link #membersAwaitedForRollbackCheck}, on an operator's word. */
    default void trustCopiedDirectory() {}

    /**
     * The cluster time from which a time to live counts, or {@link Value#NO_TIME} if this node may
     * not write an expiry yet. It then requests the time.
     */
    default long clusterMillis() {
        return Value.NO_TIME;
    }

    default ClockStatus clockStatus() {
        return ClockStatus.HEALTHY;
    }
}

package coterie.replication.shard;

import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.PendingRingChange;
import coterie.ring.PendingRingChange.Step;
import coterie.ring.Ring;
import coterie.storage.StoredRecord;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Looks up the current and future replicas of a partition in the active rings. One ring is active
 * when the cluster is settled, and two during a ring change.
 */
public final class ReplicaPlacement {

    private final NodeId self;
    private final Rings rings;

    ReplicaPlacement(NodeId self, Rings rings) {
        this.self = self;
        this.rings = rings;
    }

    /** All that may hold copies by the ring of reads, in the order of its preference list. */
    public List<NodeId> readReplicas(PartitionId partition) {
        return rings.readPreferenceList(partition, StoredRecord.MAX_REPLICA_COUNT).primaries();
    }

    /** All that may hold copies by the other ring of writes; none where there is no other. */
    public List<NodeId> extraWriteReplicas(PartitionId partition) {
        Ring extraWriteRing = rings.topology().extraWriteRing();
        return extraWriteRing == null
                ? List.of()
                : extraWriteRing
                        .preferenceList(partition, StoredRecord.MAX_REPLICA_COUNT)
                        .primaries();
    }

    /** Whether the node may hold copies by any ring in force. */
    public boolean isReplica(PartitionId partition, NodeId node) {
        return readReplicas(partition).contains(node)
                || extraWriteReplicas(partition).contains(node);
    }

    /**
     * Whether a record of so many copies is to be brought to the node if it was kept for it: the
     * node is read from, or will be. In the second half of a change a node that loses the partition
     * gets nothing any more but writes; and one that comes to stand further back in the list holds
     * no records of few copies any more, though it may hold others.
     */
    public boolean shouldReceive(PartitionId partition, NodeId node, int replicaCount) {
        return isAmongFirst(readReplicas(partition), node, replicaCount)
                || (isBuildingNewReplicas()
                        && isAmongFirst(extraWriteReplicas(partition), node, replicaCount));
    }

    /** Whether the node holds records of so many copies by any ring in force. */
    public boolean isReplica(PartitionId partition, NodeId node, int replicaCount) {
        return isAmongFirst(readReplicas(partition), node, replicaCount)
                || isAmongFirst(extraWriteReplicas(partition), node, replicaCount);
    }

    private static boolean isAmongFirst(List<NodeId> list, NodeId node, int replicaCount) {
        int position = list.indexOf(node);
        return position >= 0 && position < replicaCount;
    }

    /**
     * Whether all that may hold something of a partition are its replicas of now. While a change is
     * in progress, and until whoever lost a partition has dropped it, somebody else may hold what
     * no replica has.
     */
    public boolean isRebalanceComplete() {
        return !rings.topology().isChanging()
                && rings.metadata().membership().pendingDrops().isEmpty();
    }

    /** Whether a change has begun, in which new replicas are to be made. */
    public boolean isBuildingNewReplicas() {
        PendingRingChange change = rings.metadata().membership().pendingChange();
        return change != null && change.step() == Step.BEGIN && !change.isCancelled();
    }

    /** Whether this node hands over what it holds, since it goes with the change in progress. */
    public boolean isHandingOver() {
        PendingRingChange change = rings.metadata().membership().pendingChange();
        return change != null
                && change.step() == Step.SWITCH
                && change.change().departingMembers().contains(self)
                && !change.change().treatsDepartingAsDead();
    }

    /**
     * The least numbers of copies of the records that this node and a peer may compare: one for
     * each pair of places that they have, since while the cluster passes from one ring to another a
     * new replica is compared with an old one.
     */
    public SortedSet<Integer> sharedMinReplicaCounts(PartitionId partition, NodeId peer) {
        SortedSet<Integer> replicaCounts = new TreeSet<>();
        if (!peer.equals(self)) {
            for (int localPosition : positionsOf(partition, self)) {
                for (int peerPosition : positionsOf(partition, peer)) {
                    replicaCounts.add(Math.max(localPosition, peerPosition) + 1);
                }
            }
        }
        return replicaCounts;
    }

    private SortedSet<Integer> positionsOf(PartitionId partition, NodeId node) {
        SortedSet<Integer> positions = new TreeSet<>();
        positions.add(readReplicas(partition).indexOf(node));
        positions.add(extraWriteReplicas(partition).indexOf(node));
        positions.remove(-1);
        return positions;
    }
}

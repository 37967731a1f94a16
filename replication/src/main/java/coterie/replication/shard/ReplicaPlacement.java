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
    public List<NodeId> now(PartitionId partition) {
        return rings.replicas(partition, StoredRecord.MAX_COPIES).primaries();
    }

    /** All that may hold copies by the other ring of writes; none where there is no other. */
    public List<NodeId> besides(PartitionId partition) {
        Ring also = rings.topology().also();
        return also == null
                ? List.of()
                : also.preferenceList(partition, StoredRecord.MAX_COPIES).primaries();
    }

    /** Whether the node may hold copies by any ring in force. */
    public boolean isOne(PartitionId partition, NodeId node) {
        return now(partition).contains(node) || besides(partition).contains(node);
    }

    /**
     * Whether a record of so many copies is to be brought to the node if it was kept for it: the
     * node is read from, or will be. In the second half of a change a node that loses the partition
     * gets nothing any more but writes; and one that comes to stand further back in the list holds
     * no records of few copies any more, though it may hold others.
     */
    public boolean isToHold(PartitionId partition, NodeId node, int copies) {
        return isAmong(now(partition), node, copies)
                || (isBeginning() && isAmong(besides(partition), node, copies));
    }

    /** Whether the node holds records of so many copies by any ring in force. */
    public boolean isOne(PartitionId partition, NodeId node, int copies) {
        return isAmong(now(partition), node, copies) || isAmong(besides(partition), node, copies);
    }

    private static boolean isAmong(List<NodeId> list, NodeId node, int copies) {
        int place = list.indexOf(node);
        return place >= 0 && place < copies;
    }

    /**
     * Whether all that may hold something of a partition are its replicas of now. While a change is
     * in progress, and until whoever lost a partition has dropped it, somebody else may hold what
     * no replica has.
     */
    public boolean areSettled() {
        return !rings.topology().isChanging() && rings.agreed().membership().dropping().isEmpty();
    }

    /** Whether a change has begun, in which new replicas are to be made. */
    public boolean isBeginning() {
        PendingRingChange change = rings.agreed().membership().undertaking();
        return change != null && change.step() == Step.BEGIN && !change.isCancelled();
    }

    /** Whether this node hands over what it holds, since it goes with the change in progress. */
    public boolean isHandingOver() {
        PendingRingChange change = rings.agreed().membership().undertaking();
        return change != null
                && change.step() == Step.SWITCH
                && change.change().departing().contains(self)
                && !change.change().givesUpDeparting();
    }

    /**
     * The least numbers of copies of the records that this node and a peer may compare: one for
     * each pair of places that they have, since while the cluster passes from one ring to another a
     * new replica is compared with an old one.
     */
    public SortedSet<Integer> commonCopies(PartitionId partition, NodeId peer) {
        SortedSet<Integer> copies = new TreeSet<>();
        if (!peer.equals(self)) {
            for (int own : places(partition, self)) {
                for (int other : places(partition, peer)) {
                    copies.add(Math.max(own, other) + 1);
                }
            }
        }
        return copies;
    }

    private SortedSet<Integer> places(PartitionId partition, NodeId node) {
        SortedSet<Integer> places = new TreeSet<>();
        places.add(now(partition).indexOf(node));
        places.add(besides(partition).indexOf(node));
        places.remove(-1);
        return places;
    }
}

package coterie.cluster.shard;

import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumSpec;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.MissedChanges;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.PendingRingChange;
import coterie.ring.PendingRingChange.Step;
import coterie.ring.PreferenceList;
import coterie.ring.Replicas;
import coterie.ring.Ring;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Looks up the current and future replicas of a partition in the active rings. One ring is active
 * when the cluster is settled, and two during a ring change. It also selects the preference list in
 * which a request counts its quorum: that of this node's region, or the global one.
 */
public final class ReplicaPlacement {

    private final NodeId self;
    private final Rings rings;
    private final String region;

    ReplicaPlacement(NodeId self, Rings rings) {
        this.self = self;
        this.rings = rings;
        this.region = rings.metadata().membership().regionOf(self);
    }

    /** Returns the list in which a read counts its quorum. */
    public PreferenceList readList(PartitionId partition, int n, Quorum.Kind kind) {
        return kind.usesLocalList()
                ? rings.readRing().localPreferenceList(partition, n, region)
                : rings.readRing().preferenceList(partition, n);
    }

    /** Returns the list of the quorum's own N. */
    public PreferenceList readList(Key key, QuorumSpec quorum) {
        return readList(rings.partitionOf(key), quorum.n(), quorum.kind());
    }

    /** Returns the lists in each of which a write needs a quorum. */
    public List<PreferenceList> writeLists(PartitionId partition, int n, Quorum.Kind kind) {
        return kind.usesLocalList()
                ? rings.topology().localWritePreferenceLists(partition, n, region)
                : rings.topology().writePreferenceLists(partition, n);
    }

    /** Returns the lists of the largest N that the quorum requires. */
    public List<PreferenceList> writeLists(Key key, QuorumSpec quorum) {
        return writeLists(rings.partitionOf(key), quorum.primaryCount(), quorum.kind());
    }

    /** Returns the number of nodes in a read's list, which limits its N. */
    public int listSize(Quorum.Kind kind) {
        return kind.usesLocalList()
                ? rings.readRing().localListSize(region)
                : rings.readRing().nonStandbyCount();
    }

    /**
     * Whether a request needs a ring lease. A region that is cut off cannot renew its leases, so a
     * local quorum needs none if there are several.
     */
    public boolean needsLease(Quorum.Kind kind) {
        return switch (kind) {
            case SLOPPY -> false;
            case LOCAL -> !rings.readRing().hasSeveralRegions();
            case STRICT, SESSION -> true;
        };
    }

    /** See {@link MissedChanges#membersAffecting}. */
    public List<NodeId> membersBehind(Key key, int n) {
        MissedChanges missed = rings.metadata().membership().missedChanges();
        return n <= missed.maxN() ? List.of() : missed.membersAffecting(rings.partitionOf(key), n);
    }

    /** False in a cluster whose replicas are all in one region. */
    public boolean isInOtherRegion(NodeId node) {
        Member member =
                rings.topology().hasSeveralRegions()
                        ? rings.metadata().membership().member(node)
                        : null;
        return member != null && !member.region().equals(region);
    }

    /** Returns the replicas in the ring that serves reads. */
    public Replicas readReplicas(PartitionId partition) {
        return rings.readRing().replicas(partition);
    }

    /** Returns the replicas in the second ring that receives writes, if the ring is changing. */
    public Replicas extraWriteReplicas(PartitionId partition) {
        Ring extraWriteRing = rings.topology().extraWriteRing();
        return extraWriteRing == null ? Replicas.NONE : extraWriteRing.replicas(partition);
    }

    /** Returns the nodes that store the records with this N however a ring change ends. */
    public List<NodeId> replicasInAllRings(PartitionId partition, int replicaCount) {
        boolean isChanging = rings.topology().isChanging();
        return readReplicas(partition).nodes(replicaCount).stream()
                .filter(node ->
                        !isChanging || extraWriteReplicas(partition).contains(node, replicaCount))
                .toList();
    }

    /** Whether the node is a replica in any active ring, for any N. */
    public boolean isReplica(PartitionId partition, NodeId node) {
        return readReplicas(partition).contains(node)
                || extraWriteReplicas(partition).contains(node);
    }

    /**
     * Whether a hinted or handed-over record with this N should be delivered to the node, because
     * the node serves reads of it or is about to. After reads have switched to the new ring, a node
     * that loses the partition receives only client writes. A node that moves down the preference
     * list loses only the records with a small N.
     */
    public boolean shouldReceive(PartitionId partition, NodeId node, int replicaCount) {
        return readReplicas(partition).contains(node, replicaCount)
                || (isBuildingNewReplicas()
                        && extraWriteReplicas(partition).contains(node, replicaCount));
    }

    /** Whether the node is a replica in any active ring, for records with this N. */
    public boolean isReplica(PartitionId partition, NodeId node, int replicaCount) {
        return readReplicas(partition).contains(node, replicaCount)
                || extraWriteReplicas(partition).contains(node, replicaCount);
    }

    /**
     * Whether only current replicas can hold a partition's records. During a ring change, and until
     * former replicas have dropped their data, another node may hold a record that no replica has.
     */
    public boolean isRebalanceComplete() {
        return !rings.topology().isChanging()
                && rings.metadata().membership().pendingDrops().isEmpty();
    }

    /** Whether a ring change is in its first step and has not been cancelled. */
    public boolean isBuildingNewReplicas() {
        PendingRingChange change = rings.metadata().membership().pendingChange();
        return change != null && change.step() == Step.BEGIN && !change.isCancelled();
    }

    /** Whether the second ring gives this node records of the partition that the first does not. */
    public boolean gains(PartitionId partition) {
        return extraWriteReplicas(partition).position(self)
                < readReplicas(partition).position(self);
    }

    /** Whether this node is leaving in the current ring change, and must hand over its data now. */
    public boolean isHandingOver() {
        PendingRingChange change = rings.metadata().membership().pendingChange();
        return change != null
                && change.step() == Step.SWITCH
                && change.change().departingMembers().contains(self)
                && !change.change().treatsDepartingAsDead();
    }

    /**
     * Returns the minimum values of N that select the records which this node and the peer may
     * compare. There is one for each combination of their positions in the active rings, because
     * during a ring change a new replica is compared with an old one.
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
        positions.add(readReplicas(partition).position(node));
        positions.add(extraWriteReplicas(partition).position(node));
        positions.remove(Replicas.MAX_COUNT);
        return positions;
    }
}

package coterie.node.safety;

import coterie.cluster.membership.ClockStatus;
import coterie.cluster.shard.ReplicaTrust;
import coterie.cluster.status.Health;
import coterie.cluster.status.LagReport;
import coterie.cluster.status.StrongStatus;
import coterie.ring.NodeId;
import coterie.storage.row.PendingRepair;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** The facts in one member's report that the verdict depends on. */
public interface MemberSafety {

    boolean ready();

    Health health();

    /** Whether a shard rejects writes for lack of space. */
    boolean full();

    /** The partitions of the shards that have stopped. */
    Set<Integer> stoppedPartitions();

    boolean hasCorruptShard();

    /** Includes the {@link #losses}. */
    long unrepairedRows();

    /** The number of lost keys and ranges. */
    long losses();

    long divergedUpdates();

    boolean hasHints();

    /** For each member, the partitions in which it may lack writes that no hint will deliver. */
    Map<String, Set<Integer>> unverified();

    StrongStatus strong();

    /** The members that must confirm that a copied data directory is current. */
    List<String> awaitedMembers();

    ClockStatus clock();

    /** Open connections to the member continue, but no new one succeeds. */
    boolean certificateExpired();

    LagReport lag();

    /**
     * For each bucket whose n was raised, the partitions whose keys may still lack replicas. A
     * bucket without partitions waits for members that may still write with the earlier n.
     */
    Map<String, Set<Integer>> uncopied();

    /** Derives {@link #unverified} from a member's pending repairs. Both levels are sorted. */
    static Map<String, Set<Integer>> unverifiedBy(NodeId self, Collection<PendingRepair> repairs) {
        Map<String, Set<Integer>> partitions = new TreeMap<>();
        ReplicaTrust.unverified(self, repairs)
                .forEach((member, ids) -> partitions.put(member.value(), ids));
        return partitions;
    }
}

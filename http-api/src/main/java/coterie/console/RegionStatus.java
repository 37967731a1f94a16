package coterie.console;

import coterie.cluster.membership.ClusterChanges;
import coterie.cluster.membership.ClusterView;
import coterie.node.status.NodeSnapshot;
import coterie.node.status.NodeSnapshot.Verification;
import coterie.ring.NodeId;
import java.util.List;

/**
 * The members of a region, and how far replication to them lags.
 *
 * @param oldestHintSeconds the age of the oldest hint for a member, or 0
 * @param oldestRepairSeconds the time since the least recent anti-entropy repair with a member, or
 *     0
 * @param neverRepaired the pairs of partition and member that have had no such repair since startup
 */
public record RegionStatus(
        String name,
        int members,
        int reachable,
        int voters,
        long oldestHintSeconds,
        long oldestRepairSeconds,
        long neverRepaired) {

    /** Each region as one node sees it. */
    public static List<RegionStatus> of(
            NodeSnapshot node, ClusterView cluster, ClusterChanges changes) {
        List<NodeId> voters = changes.metadataLog().voters();
        return cluster.metadata().membership().membersByRegion().entrySet().stream()
                .map(region -> of(region.getKey(), region.getValue(), node, cluster, voters))
                .toList();
    }

    private static RegionStatus of(
            String name,
            List<NodeId> members,
            NodeSnapshot node,
            ClusterView cluster,
            List<NodeId> voters) {
        long oldestHintMillis =
                node.hints().stream()
                        .filter(backlog -> members.contains(backlog.target()))
                        .mapToLong(backlog -> node.ageMillis(backlog.oldestCreatedAtMillis()))
                        .max()
                        .orElse(0);
        Verification repairs =
                Verification.of(
                        node.sessions().stream()
                                .filter(session -> members.contains(session.peer()))
                                .toList());
        return new RegionStatus(
                name,
                members.size(),
                (int) members.stream().filter(cluster::isReachable).count(),
                (int) members.stream().filter(voters::contains).count(),
                oldestHintMillis / 1_000,
                node.ageMillis(repairs.oldestAtMillis()) / 1_000,
                repairs.pending());
    }

    /** Combines two nodes' views of the region. */
    RegionStatus withLagsOf(RegionStatus other) {
        return new RegionStatus(
                name,
                members,
                reachable,
                voters,
                Math.max(oldestHintSeconds, other.oldestHintSeconds),
                Math.max(oldestRepairSeconds, other.oldestRepairSeconds),
                neverRepaired + other.neverRepaired);
    }
}

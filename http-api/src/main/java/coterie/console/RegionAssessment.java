package coterie.console;

import coterie.console.SafetyAssessment.Partition;
import coterie.console.SafetyAssessment.Reason;
import coterie.console.SafetyAssessment.Verdict;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Ring;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * The part of a {@link SafetyAssessment} that concerns whole regions.
 *
 * @param isMissing whether a member has failed to respond
 */
record RegionAssessment(Ring ring, Predicate<NodeId> isMissing) {

    /** Combines the members' views of each region. */
    static List<RegionStatus> merge(List<SafetyReport> reports) {
        Map<String, RegionStatus> regions = new TreeMap<>();
        for (SafetyReport report : reports) {
            report.regions()
                    .forEach(region ->
                            regions.merge(region.name(), region, RegionStatus::withLagsOf));
        }
        return List.copyOf(regions.values());
    }

    /** The advice for one missing member, to replace it, is wrong if its region is cut off. */
    boolean isInUnreachableRegion(NodeId node) {
        return ring.member(node)
                .filter(member ->
                        ring.regions().contains(member.region()) && isUnreachable(member.region()))
                .isPresent();
    }

    private boolean isUnreachable(String region) {
        return ring.hasSeveralRegions()
                && ring.members(region).stream().map(Member::id).allMatch(isMissing);
    }

    /** Empty for a cluster with one region, whose local list is the global one. */
    List<Reason> reasons(SortedSet<Integer> replicaCounts, List<Partition> partitions) {
        List<String> problems = new ArrayList<>();
        for (String region : ring.hasSeveralRegions() ? ring.regions() : List.<String>of()) {
            if (isUnreachable(region)) {
                problems.add(
                        ("The region %s is unreachable. If it is only cut off, it may still accept"
                                        + " writes, so restore the network. If it is destroyed, see docs/regions.md.")
                                .formatted(region));
                continue;
            }
            int members = ring.localListSize(region);
            if (members < replicaCounts.last()) {
                problems.add(
                        ("Keys should have %s replicas in the region %s, but only %s members store data"
                                        + " there. Add members.")
                                .formatted(replicaCounts.last(), region, members));
            }
            if (replicaCounts.stream()
                    .anyMatch(n ->
                            partitions.stream()
                                    .anyMatch(partition ->
                                            lacksLocalMajority(partition, n, region)))) {
                problems.add(
                        ("Local quorums fail for some keys in the region %s, because too few of their"
                                        + " replicas there are healthy.")
                                .formatted(region));
            }
        }
        return problems.stream().map(text -> new Reason(Verdict.DEGRADED, text)).toList();
    }

    private boolean lacksLocalMajority(Partition partition, int n, String region) {
        List<NodeId> primaries =
                ring.localPreferenceList(new PartitionId(partition.id()), n, region).primaries();
        return 2 * primaries.stream().map(NodeId::value).filter(partition::isHealthy).count()
                <= primaries.size();
    }
}

package coterie.ring;

import java.util.List;
import java.util.TreeMap;

/**
 * The data movement that a ring change requires, for an operator to review beforehand.
 *
 * @param transfers the replicas to create, ordered by partition
 * @param movedPartitions the number of partitions that change owner
 * @param minMovedPartitions the minimum number that must change owner for balance; any further
 *     moves spread adjacent partitions over distinct nodes and zones
 */
public record RebalancePlan(List<Transfer> transfers, int movedPartitions, int minMovedPartitions) {

    public RebalancePlan {
        transfers = List.copyOf(transfers);
    }

    /**
     * Compares two rings with the same number of partitions.
     *
     * @param n the number of replicas per partition, at least 1
     */
    public static RebalancePlan between(Ring before, Ring after, int n) {
        List<Transfer> transfers = Transfer.between(before, after, n);
        int moved = 0;
        int minMoved = 0;
        for (String region : after.regions()) {
            List<NodeId> oldOwners = before.owners(region);
            List<NodeId> newOwners = after.owners(region);
            for (int partition = 0; partition < oldOwners.size(); partition++) {
                moved += oldOwners.get(partition).equals(newOwners.get(partition)) ? 0 : 1;
            }
            minMoved += minMoves(oldOwners, after.members(region));
        }
        return new RebalancePlan(transfers, moved, minMoved);
    }

    /**
     * Each member can keep its partitions up to its share, rounded down. Each share that is rounded
     * up lets one member keep one more. All other partitions must move.
     */
    private static int minMoves(List<NodeId> oldOwners, List<Member> newMembers) {
        TreeMap<NodeId, Integer> ownedCounts = new TreeMap<>();
        oldOwners.forEach(owner -> ownedCounts.merge(owner, 1, Integer::sum));
        int partitionCount = oldOwners.size();
        long totalWeight = newMembers.stream().mapToLong(Member::weight).sum();
        int unmovedCount = 0;
        int sharesToRoundUp = partitionCount;
        int roundUpCandidates = 0;
        for (Member member : newMembers) {
            long share = (long) partitionCount * member.weight();
            int roundedDownShare = (int) (share / totalWeight);
            int owned = ownedCounts.getOrDefault(member.id(), 0);
            unmovedCount += Math.min(roundedDownShare, owned);
            sharesToRoundUp -= roundedDownShare;
            roundUpCandidates += share % totalWeight > 0 && owned > roundedDownShare ? 1 : 0;
        }
        return partitionCount - unmovedCount - Math.min(sharesToRoundUp, roundUpCandidates);
    }
}

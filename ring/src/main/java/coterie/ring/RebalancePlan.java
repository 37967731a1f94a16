package coterie.ring;

import java.util.List;
import java.util.TreeMap;

/**
 * The data movement that a ring change requires, for an operator to review beforehand.
 *
 * @param copies the replicas to create, ordered by partition
 * @param partitions the number of partitions that change owner
 * @param fewestPartitions the minimum number that must change owner for balance; any further moves
 *     spread adjacent partitions over distinct nodes and zones
 */
public record RebalancePlan(List<Transfer> copies, int partitions, int fewestPartitions) {

    public RebalancePlan {
        copies = List.copyOf(copies);
    }

    /**
     * Of two rings of the same partitions.
     *
     * @param n how many replicas of each partition are counted, at least 1
     */
    public static RebalancePlan between(Ring before, Ring after, int n) {
        int moved = 0;
        for (PartitionId partition : before.partitioner().all()) {
            moved += before.owner(partition).equals(after.owner(partition)) ? 0 : 1;
        }
        return new RebalancePlan(Transfer.between(before, after, n), moved, fewest(before, after));
    }

    /**
     * Everyone keeps what it owns up to its share, rounded down; so many may keep one more as
     * shares are to be rounded up.
     */
    private static int fewest(Ring before, Ring after) {
        TreeMap<NodeId, Integer> held = new TreeMap<>();
        before.owners().forEach(owner -> held.merge(owner, 1, Integer::sum));
        int partitions = before.owners().size();
        long weights = after.members().stream().mapToLong(Member::weight).sum();
        int kept = 0;
        int toRoundUp = partitions;
        int wouldKeepOneMore = 0;
        for (Member member : after.members()) {
            long share = (long) partitions * member.weight();
            int least = (int) (share / weights);
            int owned = held.getOrDefault(member.id(), 0);
            kept += Math.min(least, owned);
            toRoundUp -= least;
            wouldKeepOneMore += share % weights > 0 && owned > least ? 1 : 0;
        }
        return partitions - kept - Math.min(toRoundUp, wouldKeepOneMore);
    }
}

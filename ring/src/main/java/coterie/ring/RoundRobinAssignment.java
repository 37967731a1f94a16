package coterie.ring;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Assigns all partitions from scratch to the claimants (members that can own partitions) in
 * round-robin order. Whenever possible, it meets the spacing T: any T consecutive partitions have
 * distinct zones, or else distinct owners.
 *
 * <p>The ring's Q partitions are divided into ⌊Q/T⌋ rows of at least T consecutive partitions. This
 * grid is filled column by column, with each claimant's quota in turn, grouped by zone. If a zone
 * has no more partitions than there are rows, they are all in different rows. In adjacent rows,
 * they are in the same column or the next, so they are at least T apart. They could be closer only
 * if a zone with a partition in every row did not start in the first row. Such zones are therefore
 * assigned first, which makes each of them start there.
 *
 * <p>The only requirement is thus that no zone has more than ⌊Q/T⌋ partitions, and no assignment
 * can meet the spacing otherwise. If a zone has more, the same argument applies to individual
 * claimants.
 */
final class RoundRobinAssignment {

    private final Claimants claimants;
    private final Quotas quotas;
    private final int partitions;

    RoundRobinAssignment(Claimants claimants, Quotas quotas, int partitions) {
        this.claimants = claimants;
        this.quotas = quotas;
        this.partitions = partitions;
    }

    /** Returns the claimant index of each partition's owner. */
    int[] owners(int spacing) {
        int maxPerGroup = Quotas.maxPartitionsPerGroup(partitions, spacing);
        int largestQuota = IntStream.range(0, claimants.count()).map(quotas::of).max().orElse(0);
        // If one claimant exceeds the limit, the spacing cannot be met. Using a row for each of its
        // partitions still spreads them evenly.
        return distributeOverRows(
                assignmentOrder(maxPerGroup), Math.max(maxPerGroup, largestQuota));
    }

    /**
     * Orders the claimants zone by zone, except that a claimant or zone with a partition in every
     * row comes first.
     */
    private List<Integer> assignmentOrder(int maxPerGroup) {
        int[] zoneTotals =
                claimants.zoneTotals(
                        IntStream.range(0, claimants.count()).map(quotas::of).toArray());
        List<Integer> order =
                new ArrayList<>(IntStream.range(0, claimants.count()).boxed().toList());
        order.sort(
                Comparator.comparing((Integer i) ->
                                !(zoneTotals[claimants.zone(i)] > maxPerGroup
                                        && quotas.of(i) >= maxPerGroup))
                        .thenComparing(i -> zoneTotals[claimants.zone(i)] != maxPerGroup)
                        .thenComparingInt(i -> -zoneTotals[claimants.zone(i)])
                        .thenComparingInt(claimants::zone)
                        .thenComparing(Comparator.naturalOrder()));
        return order;
    }

    private int[] distributeOverRows(List<Integer> order, int rows) {
        int maxRowLength = (partitions + rows - 1) / rows;
        int fullRows = partitions - rows * (maxRowLength - 1);
        int[] owners = new int[partitions];
        int assignedCount = 0;
        for (int claimant : order) {
            for (int i = 0; i < quotas.of(claimant); i++) {
                int row = assignedCount % rows;
                int column = assignedCount / rows;
                owners[row * (maxRowLength - 1) + Math.min(row, fullRows) + column] = claimant;
                assignedCount++;
            }
        }
        return owners;
    }
}

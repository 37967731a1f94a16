package coterie.ring;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Assigns all partitions from scratch in round-robin order, and meets the spacing whenever that is
 * possible.
 *
 * <p>With Q partitions and spacing T, the ring is cut into ⌊Q/T⌋ rows of at least T partitions
 * each. The quotas are dealt over the rows like cards, zone by zone and claimant by claimant, and
 * each card is appended to its row. If a zone has no more cards than there are rows, its cards land
 * in different rows. In adjacent rows, they land in the same column or one further along, so they
 * are at least T apart. They could be one closer only if a zone with a card for every row did not
 * start in the first row. Such zones are therefore dealt first, which makes each of them start
 * there.
 *
 * <p>The only requirement is thus that no zone has more than ⌊Q/T⌋ cards, and no assignment can be
 * spaced without that. If a zone has more, the same argument applies to claimants.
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

    /** The owner's number, by partition. */
    int[] owners(int spacing) {
        int maxPerGroup = Quotas.maxPartitionsPerGroup(partitions, spacing);
        int largestQuota = IntStream.range(0, claimants.count()).map(quotas::of).max().orElse(0);
        // Where even a claimant exceeds the room, nothing is spaced; rows enough for its cards keep
        // them apart at least.
        return distributeOverRows(
                assignmentOrder(maxPerGroup), Math.max(maxPerGroup, largestQuota));
    }

    /**
     * Claimants, those of a zone together, but for those that must be dealt first to fill a place
     * of every row.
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

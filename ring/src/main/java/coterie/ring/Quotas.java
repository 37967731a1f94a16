package coterie.ring;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The number of partitions that each claimant (a member with a weight above 0) should own: its
 * proportional share, rounded down or up.
 *
 * <p>Any shares may be rounded up, as long as the total is right. The first priority is that no
 * zone, or failing that no claimant, gets too many partitions for the spacing rule of {@link
 * PartitionAssigner}. Next come claimants that already own more than their share rounded down,
 * which saves moves. The largest remainders come last (Hamilton's method of apportionment).
 */
final class Quotas {

    /**
     * The best spacing that the quotas allow. It is known exactly; see {@link
     * RoundRobinAssignment}.
     */
    enum AttainableSpacing {
        /** Consecutive partitions can all have distinct zones. */
        ZONES,
        /** Consecutive partitions can have distinct owners, but not always distinct zones. */
        OWNERS,
        /** Some owner has too many partitions for either kind of spacing. */
        NEITHER
    }

    private final AttainableSpacing attainableSpacing;
    private final int[] minCounts;
    private final int[] maxCounts;
    private final int[] quotas;

    /**
     * @param currentCounts the number of partitions that each claimant owns now
     * @param spacing the number of consecutive partitions that should have distinct owners and
     *     zones
     */
    Quotas(Claimants claimants, int partitions, int[] currentCounts, int spacing) {
        int count = claimants.count();
        long totalWeight = 0;
        for (int i = 0; i < count; i++) {
            totalWeight += claimants.weight(i);
        }
        this.minCounts = new int[count];
        this.maxCounts = new int[count];
        long[] remainders = new long[count];
        int unassigned = partitions;
        for (int i = 0; i < count; i++) {
            long share = (long) partitions * claimants.weight(i);
            minCounts[i] = (int) (share / totalWeight);
            remainders[i] = share % totalWeight;
            maxCounts[i] = minCounts[i] + (remainders[i] > 0 ? 1 : 0);
            unassigned -= minCounts[i];
        }
        int maxPerGroup = maxPartitionsPerGroup(partitions, spacing);
        this.attainableSpacing = attainableSpacing(claimants, partitions, maxPerGroup);
        this.quotas = minCounts.clone();
        int[] zoneTotals = claimants.zoneTotals(minCounts);
        for (int i : roundUpOrder(currentCounts, remainders)) {
            boolean fits =
                    switch (attainableSpacing) {
                        case ZONES -> zoneTotals[claimants.zone(i)] < maxPerGroup;
                        case OWNERS -> minCounts[i] < maxPerGroup;
                        case NEITHER -> true;
                    };
            if (unassigned > 0 && fits) {
                quotas[i]++;
                zoneTotals[claimants.zone(i)]++;
                unassigned--;
            }
        }
    }

    /**
     * Returns the maximum number of partitions that one group (an owner or a zone) can have while
     * they stay {@code spacing} positions apart.
     */
    static int maxPartitionsPerGroup(int partitions, int spacing) {
        return partitions / Math.min(spacing, partitions);
    }

    AttainableSpacing attainableSpacing() {
        return attainableSpacing;
    }

    /**
     * Whether both claimants would still own their share, rounded down or up, after one partition
     * moves.
     */
    boolean canMoveOnePartition(int donor, int recipient, Placement placement) {
        return placement.count(donor) > minCounts[donor]
                && placement.count(recipient) < maxCounts[recipient];
    }

    /** Returns the claimant's quota. The quotas add up to the number of partitions. */
    int of(int claimant) {
        return quotas[claimant];
    }

    private AttainableSpacing attainableSpacing(
            Claimants claimants, int partitions, int maxPerGroup) {
        if (canCoverAllPartitions(
                claimants.zoneTotals(minCounts),
                claimants.zoneTotals(maxCounts),
                maxPerGroup,
                partitions)) {
            return AttainableSpacing.ZONES;
        }
        return canCoverAllPartitions(minCounts, maxCounts, maxPerGroup, partitions)
                ? AttainableSpacing.OWNERS
                : AttainableSpacing.NEITHER;
    }

    /**
     * Whether counts within these bounds, each at most {@code maxPerGroup}, can add up to the
     * number of partitions.
     */
    private static boolean canCoverAllPartitions(
            int[] minCounts, int[] maxCounts, int maxPerGroup, int partitions) {
        int maxTotal = 0;
        for (int i = 0; i < minCounts.length; i++) {
            if (minCounts[i] > maxPerGroup) {
                return false;
            }
            maxTotal += Math.min(maxCounts[i], maxPerGroup);
        }
        return maxTotal >= partitions;
    }

    private List<Integer> roundUpOrder(int[] currentCounts, long[] remainders) {
        List<Integer> fractional = new ArrayList<>();
        for (int i = 0; i < remainders.length; i++) {
            if (remainders[i] > 0) {
                fractional.add(i);
            }
        }
        fractional.sort(
                Comparator.comparing((Integer i) -> currentCounts[i] <= minCounts[i])
                        .thenComparingLong(i -> -remainders[i])
                        .thenComparing(Comparator.naturalOrder()));
        return fractional;
    }
}

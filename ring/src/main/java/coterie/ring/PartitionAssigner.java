package coterie.ring;

import java.util.Arrays;
import java.util.List;

/**
 * The claim algorithm, which assigns partitions to members. It is a pure function of the members,
 * their weights and zones, and the previous assignment.
 *
 * <ul>
 *   <li><b>Balance.</b> Every member owns its proportional share of the partitions, rounded down or
 *       up.
 *   <li><b>Spacing.</b> Any {@value #SPACING} consecutive partitions, including across the
 *       wrap-around, have owners in distinct zones if any balanced ring allows that. Otherwise they
 *       have distinct owners, if any balanced ring allows that. A preference list then consists of
 *       the owners of adjacent partitions, so nodes hold replicas in proportion to the partitions
 *       that they own.
 *   <li><b>Movement.</b> Balance alone requires a minimum number of moves. If no ring can be
 *       spaced, a change exceeds that minimum by at most {@link #extraMovesToReduceCrowding}. If
 *       the spacing leaves room, it exceeds it by at most {@link #extraMovesForSpacing}. If it
 *       leaves little room (a zone must own nearly every third partition), the change moves as many
 *       partitions as necessary.
 * </ul>
 *
 * <p>A change first meets the quotas with the fewest moves. It then fixes spacing violations
 * ("crowding") one partition at a time ({@link Respacing}). If avoidable violations remain, it
 * reassigns all partitions ({@link RoundRobinAssignment}), which guarantees the spacing, in the way
 * that keeps the most owners. {@code docs/decisions.md} has the reasons and measurements.
 */
final class PartitionAssigner {

    /**
     * How many consecutive partitions are to have distinct owners, and zones, where that can be
     * had.
     */
    static final int SPACING = 3;

    private final Claimants claimants;
    private final Placement placement;
    private final Quotas quotas;

    private PartitionAssigner(Claimants claimants, int[] previousOwners) {
        this.claimants = claimants;
        this.placement = new Placement(claimants, previousOwners, SPACING);
        this.quotas = new Quotas(claimants, previousOwners.length, placement.counts(), SPACING);
    }

    /** The owners of a ring that begins, by partition. */
    static List<NodeId> initial(Claimants claimants, Partitioner partitioner) {
        int[] previousOwners = new int[partitioner.partitions()];
        Arrays.fill(previousOwners, Placement.NO_OWNER);
        PartitionAssigner assigner = new PartitionAssigner(claimants, previousOwners);
        assigner.assignRoundRobin();
        assigner.respacing().reduceCrowding(previousOwners.length);
        return assigner.owners();
    }

    /**
     * The owners that follow when the claimants have changed, by partition.
     *
     * @param previousOwners the owners until now, by partition; some may claim no longer
     */
    static List<NodeId> rebalance(Claimants claimants, List<NodeId> previousOwners) {
        PartitionAssigner assigner =
                new PartitionAssigner(claimants, claimants.indexesOf(previousOwners));
        assigner.meetQuotas();
        int minMoves = assigner.placement.moves();
        assigner.respacing().removeAvoidableCrowding();
        if (!assigner.placement.isSpaced(assigner.quotas.attainableSpacing())) {
            assigner.assignRoundRobin();
        }
        assigner.respacing().reduceCrowding(minMoves + extraMovesToReduceCrowding(minMoves));
        assigner.revertUnnecessaryMoves();
        return assigner.owners();
    }

    /**
     * How many moves beyond the minimum a change spends, at most, to lessen crowding that cannot be
     * wholly removed.
     */
    static int extraMovesToReduceCrowding(int minMoves) {
        return 2 + minMoves / 8;
    }

    /**
     * How many moves beyond the minimum a change spends, at most, to space a ring that leaves room:
     * one that has twice {@link #SPACING} zones or more (or owners, where zones cannot be spaced),
     * none of them with more than three fifths of the partitions that a zone may own in a spaced
     * ring.
     *
     * @param minMoves what balance asks for
     * @param crowdedWindows how many stretches of {@link #SPACING} partitions were not spaced
     *     before, in the zones of now
     */
    static int extraMovesForSpacing(int minMoves, int crowdedWindows) {
        return 24 + minMoves / 8 + 2 * crowdedWindows;
    }

    private List<NodeId> owners() {
        return claimants.ids(placement.owners());
    }

    private Respacing respacing() {
        return new Respacing(placement, claimants, quotas);
    }

    private void assignRoundRobin() {
        placement.assignAllWithBestRotation(
                new RoundRobinAssignment(claimants, quotas, placement.partitions())
                        .owners(SPACING));
    }

    /**
     * Gives what nobody owns, or whose owner has too much, to those who have too little, in turn.
     */
    private void meetQuotas() {
        boolean allQuotasMet = false;
        while (!allQuotasMet) {
            allQuotasMet = true;
            for (int claimant = 0; claimant < claimants.count(); claimant++) {
                if (placement.count(claimant) < quotas.of(claimant)) {
                    placement.assign(bestPartitionFor(claimant), claimant);
                    allQuotasMet = false;
                }
            }
        }
    }

    /**
     * The partition that can be taken with the best effect on crowding; of equal ones, the first.
     * To take the first packs those of one owner as tightly as spacing allows, which leaves the
     * most places for the rest.
     */
    private int bestPartitionFor(int recipient) {
        int best = 0;
        int bestDelta = Integer.MAX_VALUE;
        for (int partition = 0; partition < placement.partitions(); partition++) {
            int owner = placement.owner(partition);
            if (owner == Placement.NO_OWNER || placement.count(owner) > quotas.of(owner)) {
                int crowdingDelta = placement.crowdingDelta(partition, recipient);
                if (crowdingDelta < bestDelta) {
                    best = partition;
                    bestDelta = crowdingDelta;
                }
            }
        }
        return best;
    }

    /**
     * Hands moved partitions back to their former owners, or swaps them back, where that crowds
     * nothing.
     */
    private void revertUnnecessaryMoves() {
        for (int partition = 0; partition < placement.partitions(); partition++) {
            int previousOwner = placement.previousOwner(partition);
            if (previousOwner == Placement.NO_OWNER || !placement.hasMoved(partition)) {
                continue;
            }
            int owner = placement.owner(partition);
            if (quotas.canMoveOnePartition(owner, previousOwner, placement)
                    && placement.crowdingDelta(partition, previousOwner) <= 0) {
                placement.assign(partition, previousOwner);
            } else {
                swapBack(partition, owner, previousOwner);
            }
        }
    }

    private void swapBack(int partition, int owner, int previousOwner) {
        for (int other = 0; other < placement.partitions(); other++) {
            if (placement.owner(other) == previousOwner && placement.hasMoved(other)) {
                int crowdingDelta = placement.crowdingDelta(partition, previousOwner);
                placement.assign(partition, previousOwner);
                crowdingDelta += placement.crowdingDelta(other, owner);
                if (crowdingDelta <= 0) {
                    placement.assign(other, owner);
                    return;
                }
                placement.assign(partition, owner);
            }
        }
    }
}

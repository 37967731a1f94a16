package coterie.ring;

import java.util.Arrays;
import java.util.List;

/**
 * Assigns partitions to members. The result is a pure function of the members, their weights and
 * zones, and the previous assignment. A <em>claimant</em> is a member that can own partitions.
 *
 * <ul>
 *   <li><b>Balance.</b> Every member owns its quota: its proportional share of the partitions,
 *       rounded down or up.
 *   <li><b>Spacing.</b> Any {@value #SPACING} consecutive partitions, including across the
 *       wrap-around, have owners in distinct zones if any balanced ring allows that. Otherwise they
 *       have distinct owners, if any balanced ring allows that. A preference list then consists of
 *       the owners of adjacent partitions, so nodes hold replicas in proportion to the partitions
 *       that they own.
 *   <li><b>Movement.</b> Balance alone requires a minimum number of moves. If the spacing rule
 *       cannot be met, a change exceeds that minimum by at most {@link
 *       #extraMovesToReduceCrowding}. If the rule is easy to meet, a change exceeds the minimum by
 *       at most an eighth, plus 24, plus 2 for each window that was crowded before. If the rule can
 *       barely be met (a zone must own nearly every third partition), the change moves as many
 *       partitions as necessary.
 * </ul>
 *
 * <p>A change first meets the quotas with the fewest moves. It then fixes spacing violations
 * ("crowding") one partition at a time ({@link Respacing}). If avoidable violations remain, it
 * reassigns all partitions ({@link RoundRobinAssignment}), which guarantees the spacing, and
 * rotates the result to keep the most owners. {@code docs/decisions.md} has the reasons.
 */
final class PartitionAssigner {

    /**
     * The number of consecutive partitions that should have distinct owners and zones, if possible.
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

    /** Returns the owner of each partition in a new cluster. */
    static List<NodeId> initial(Claimants claimants, Partitioner partitioner) {
        int[] previousOwners = new int[partitioner.partitions()];
        Arrays.fill(previousOwners, Placement.NO_OWNER);
        PartitionAssigner assigner = new PartitionAssigner(claimants, previousOwners);
        assigner.assignRoundRobin();
        assigner.respacing().reduceCrowding(previousOwners.length);
        return assigner.owners();
    }

    /**
     * Returns the owner of each partition after a membership change.
     *
     * @param previousOwners the owners before the change, indexed by partition; some may no longer
     *     be claimants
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
     * Returns the maximum number of extra moves that a change makes to reduce crowding that it
     * cannot eliminate.
     */
    static int extraMovesToReduceCrowding(int minMoves) {
        return 2 + minMoves / 8;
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
     * Assigns unowned and surplus partitions, round-robin, to the claimants that are below their
     * quota.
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
     * Returns the unowned or surplus partition whose reassignment adds the least crowding. Ties go
     * to the lowest index, which packs an owner's partitions as tightly as the spacing allows and
     * leaves the most choices for other owners.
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
     * Returns moved partitions to their previous owners, directly or by a swap, if that does not
     * increase crowding.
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

package coterie.ring;

import java.util.Arrays;
import java.util.Collection;
import java.util.List;

/** Tries every balanced ring of a few members and partitions. */
final class AssignmentOracle {

    /** None was found. */
    static final int IMPOSSIBLE = Integer.MAX_VALUE;

    private final List<Member> claimants;
    private final List<NodeId> previousOwners;
    private final NodeId[] owners;
    private int minMovesForDistinctZones = IMPOSSIBLE;
    private int minMovesForDistinctOwners = IMPOSSIBLE;
    private int minMovesForBalance = IMPOSSIBLE;

    AssignmentOracle(Collection<Member> members, List<NodeId> previousOwners) {
        this.claimants = members.stream().filter(Member::canOwnPartitions).toList();
        this.previousOwners = previousOwners;
        this.owners = new NodeId[previousOwners.size()];
        enumerateAssignments(0);
    }

    /**
     * The moves to the nearest balanced ring whose owners have distinct zones in any stretch, or
     * {@link #IMPOSSIBLE}.
     */
    int minMovesForDistinctZones() {
        return minMovesForDistinctZones;
    }

    /**
     * The moves to the nearest balanced ring with distinct owners in any stretch, or {@link
     * #IMPOSSIBLE}.
     */
    int minMovesForDistinctOwners() {
        return minMovesForDistinctOwners;
    }

    /** The moves to the nearest balanced ring. */
    int minMovesForBalance() {
        return minMovesForBalance;
    }

    private void enumerateAssignments(int partition) {
        if (partition < owners.length) {
            for (Member member : claimants) {
                owners[partition] = member.id();
                enumerateAssignments(partition + 1);
            }
            return;
        }
        List<NodeId> ring = Arrays.asList(owners);
        int moves = AssignmentChecks.moves(previousOwners, ring);
        if (moves >= minMovesForBalance
                && moves >= minMovesForDistinctOwners
                && moves >= minMovesForDistinctZones) {
            return;
        }
        if (!AssignmentChecks.isBalanced(claimants, ring)) {
            return;
        }
        minMovesForBalance = Math.min(minMovesForBalance, moves);
        if (AssignmentChecks.windowsWithRepeatedOwner(ring) == 0) {
            minMovesForDistinctOwners = Math.min(minMovesForDistinctOwners, moves);
            if (AssignmentChecks.windowsWithRepeatedZone(claimants, ring) == 0) {
                minMovesForDistinctZones = Math.min(minMovesForDistinctZones, moves);
            }
        }
    }
}

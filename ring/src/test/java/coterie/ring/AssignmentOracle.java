package coterie.ring;

import java.util.Arrays;
import java.util.Collection;
import java.util.List;

/**
 * A brute-force reference for {@link PartitionAssigner}. It enumerates every assignment of a few
 * partitions, to find the fewest moves that reach a balanced ring.
 */
final class AssignmentOracle {

    /** Means that no ring meets the condition. */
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
     * Returns the fewest moves to a balanced ring in which nearby partitions have distinct zones,
     * or {@link #IMPOSSIBLE}.
     */
    int minMovesForDistinctZones() {
        return minMovesForDistinctZones;
    }

    /**
     * Returns the fewest moves to a balanced ring in which nearby partitions have distinct owners,
     * or {@link #IMPOSSIBLE}.
     */
    int minMovesForDistinctOwners() {
        return minMovesForDistinctOwners;
    }

    /** Returns the fewest moves to any balanced ring. */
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

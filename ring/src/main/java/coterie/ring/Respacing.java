package coterie.ring;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;

/**
 * Fixes spacing violations (crowding) in a placement along augmenting paths, with as few moves as
 * it can find.
 *
 * <p>A crowded partition moves to a claimant that is less crowded at that position. That claimant
 * now exceeds its quota and passes a partition to a third claimant, and so on. The path ends when
 * the first owner takes the freed partition. It also ends when a claimant whose share was rounded
 * down takes an extra partition, if the first owner may have one fewer.
 *
 * <p>The search is breadth-first, and partitions that have already moved add no cost, so the first
 * path found has the fewest moves. This is the augmenting path of bipartite matching (Hopcroft and
 * Karp, 1973), except that each move changes the crowding of its neighbours. A path is therefore
 * applied tentatively, and rolled back unless it reduces the total crowding.
 */
final class Respacing {

    /**
     * The maximum number of (partition, claimant) pairs that one instance examines. Any remaining
     * crowding is accepted.
     */
    static final int MAX_STEPS = 20_000_000;

    /** The maximum number of complete paths to try for one crowded partition. */
    private static final int MAX_TRIALS = 64;

    private static final int NONE = -1;

    private final Placement placement;
    private final Claimants claimants;
    private final Quotas quotas;
    private int remainingSteps = MAX_STEPS;
    private int movesAllowed;
    private int toleratedCrowding;

    Respacing(Placement placement, Claimants claimants, Quotas quotas) {
        this.placement = placement;
        this.claimants = claimants;
        this.quotas = quotas;
    }

    /** Tries to remove all crowding that an optimal ring with these quotas would not have. */
    void removeAvoidableCrowding() {
        movesAllowed = placement.partitions();
        reduceCrowdingAbove(Placement.unavoidableCrowding(quotas.attainableSpacing()));
    }

    /**
     * Reduces crowding as far as a budget of moves allows.
     *
     * @param maxMoves the maximum total of moved partitions, including those already moved
     */
    void reduceCrowding(int maxMoves) {
        movesAllowed = maxMoves;
        reduceCrowdingAbove(0);
    }

    private void reduceCrowdingAbove(int threshold) {
        toleratedCrowding = threshold;
        boolean improved = true;
        while (improved) {
            improved = false;
            for (int partition = 0; partition < placement.partitions(); partition++) {
                while (placement.crowding(partition) > threshold
                        && tryReduceCrowdingAt(partition)) {
                    improved = true;
                }
            }
        }
    }

    private boolean tryReduceCrowdingAt(int partition) {
        return new Search(partition).findAndApplyPath();
    }

    /** The search for a path that begins with one crowded partition. */
    private final class Search {

        private final int start;
        private final List<List<Integer>> partitionsByOwner = new ArrayList<>();
        private final boolean[] visited = new boolean[claimants.count()];

        /**
         * For each partition that its owner would give up, the partition that the owner would
         * receive in exchange.
         */
        private final int[] predecessor = new int[placement.partitions()];

        private final Deque<Integer> candidatePartitions = new ArrayDeque<>();
        private int trials;

        Search(int start) {
            this.start = start;
            for (int claimant = 0; claimant < claimants.count(); claimant++) {
                partitionsByOwner.add(new ArrayList<>());
            }
            for (int partition = 0; partition < placement.partitions(); partition++) {
                partitionsByOwner.get(placement.owner(partition)).add(partition);
            }
            Arrays.fill(predecessor, NONE);
            predecessor[start] = start;
            candidatePartitions.add(start);
        }

        boolean findAndApplyPath() {
            while (!candidatePartitions.isEmpty() && remainingSteps > 0 && trials < MAX_TRIALS) {
                int partition = candidatePartitions.removeFirst();
                for (int recipient = 0; recipient < claimants.count(); recipient++) {
                    remainingSteps--;
                    if (visited[recipient] || !canTake(partition, recipient)) {
                        continue;
                    }
                    if (!canEndPath(recipient)) {
                        visit(recipient, partition);
                    } else if (tryApplyPath(partition, recipient)) {
                        return true;
                    }
                }
            }
            return false;
        }

        private boolean canTake(int partition, int recipient) {
            int maxCrowding =
                    partition == start
                            ? placement.crowding(start) - 1
                            : Math.max(placement.crowding(partition), toleratedCrowding);
            return recipient != placement.owner(partition)
                    && placement.crowding(partition, recipient) <= maxCrowding;
        }

        private boolean canEndPath(int recipient) {
            int firstOwner = placement.owner(start);
            return recipient == firstOwner
                    || quotas.canMoveOnePartition(firstOwner, recipient, placement);
        }

        private void visit(int recipient, int receivedPartition) {
            visited[recipient] = true;
            for (int next : partitionsByOwner.get(recipient)) {
                if (predecessor[next] == NONE) {
                    predecessor[next] = receivedPartition;
                    if (placement.hasMoved(next)) {
                        candidatePartitions.addFirst(next);
                    } else {
                        candidatePartitions.addLast(next);
                    }
                }
            }
        }

        /**
         * Applies the path that ends at this partition. Rolls it back and returns false unless it
         * reduces the total crowding within the budget of moves.
         */
        private boolean tryApplyPath(int end, int lastRecipient) {
            trials++;
            Deque<int[]> undo = new ArrayDeque<>();
            int crowdingDelta = 0;
            int recipient = lastRecipient;
            int partition = end;
            while (true) {
                int owner = placement.owner(partition);
                crowdingDelta += placement.crowdingDelta(partition, recipient);
                undo.push(new int[] {partition, owner});
                placement.assign(partition, recipient);
                if (partition == start) {
                    break;
                }
                recipient = owner;
                partition = predecessor[partition];
            }
            if (crowdingDelta < 0 && placement.moves() <= movesAllowed) {
                return true;
            }
            undo.forEach(step -> placement.assign(step[0], step[1]));
            return false;
        }
    }
}

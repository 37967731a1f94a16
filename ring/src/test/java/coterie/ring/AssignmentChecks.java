package coterie.ring;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/**
 * Measures the balance and spacing of a partition assignment, independently of the code in {@link
 * PartitionAssigner}.
 */
final class AssignmentChecks {

    private AssignmentChecks() {}

    /**
     * Counts the windows of {@link PartitionAssigner#SPACING} consecutive partitions in which an
     * owner repeats.
     */
    static int windowsWithRepeatedOwner(List<NodeId> owners) {
        return windowsWithRepeats(owners, owner -> owner);
    }

    /** Counts the windows in which a zone repeats. Each former member counts as a separate zone. */
    static int windowsWithRepeatedZone(Collection<Member> members, List<NodeId> owners) {
        Map<NodeId, String> zones = new HashMap<>();
        members.forEach(member -> zones.put(member.id(), member.zone()));
        return windowsWithRepeats(
                owners, owner -> zones.getOrDefault(owner, "former member: " + owner));
    }

    private static int windowsWithRepeats(List<NodeId> owners, Function<NodeId, Object> groupOf) {
        int length = Math.min(PartitionAssigner.SPACING, owners.size());
        int violations = 0;
        for (int start = 0; start < owners.size(); start++) {
            Set<Object> groups = new HashSet<>();
            for (int i = 0; i < length; i++) {
                groups.add(groupOf.apply(owners.get((start + i) % owners.size())));
            }
            violations += groups.size() < length ? 1 : 0;
        }
        return violations;
    }

    /** Whether every member owns its proportional share, rounded down or up. */
    static boolean isBalanced(Collection<Member> members, List<NodeId> owners) {
        Map<NodeId, Integer> counts = counts(owners);
        long totalWeight = members.stream().mapToLong(Member::weight).sum();
        return members.stream()
                .allMatch(member -> {
                    double share = (double) owners.size() * member.weight() / totalWeight;
                    int count = counts.getOrDefault(member.id(), 0);
                    return Math.floor(share) <= count && count <= Math.ceil(share);
                });
    }

    /** Returns the minimum number of moves that balances the ring, ignoring spacing. */
    static int minimumMoves(Collection<Member> members, List<NodeId> before) {
        Map<NodeId, Integer> counts = counts(before);
        long totalWeight = members.stream().mapToLong(Member::weight).sum();
        int unmovedCount = 0;
        int sharesToRoundUp = before.size();
        int roundUpCandidates = 0;
        for (Member member : members) {
            long share = (long) before.size() * member.weight();
            int roundedDownShare = (int) (share / totalWeight);
            int owned = counts.getOrDefault(member.id(), 0);
            unmovedCount += Math.min(roundedDownShare, owned);
            sharesToRoundUp -= roundedDownShare;
            roundUpCandidates += share % totalWeight > 0 && owned > roundedDownShare ? 1 : 0;
        }
        return before.size() - unmovedCount - Math.min(sharesToRoundUp, roundUpCandidates);
    }

    /** Counts the partitions whose owner has changed. */
    static int moves(List<NodeId> before, List<NodeId> after) {
        int moves = 0;
        for (int i = 0; i < before.size(); i++) {
            moves += before.get(i).equals(after.get(i)) ? 0 : 1;
        }
        return moves;
    }

    private static Map<NodeId, Integer> counts(List<NodeId> owners) {
        Map<NodeId, Integer> counts = new HashMap<>();
        owners.forEach(owner -> counts.merge(owner, 1, Integer::sum));
        return counts;
    }

    /**
     * Returns the maximum number of extra moves that a change makes to meet the spacing rule. The
     * bound applies if there are at least 2 × {@link PartitionAssigner#SPACING} zones, and none
     * owns more than 60% of the partitions that the rule allows a zone. If zones cannot be spaced,
     * the same condition applies to owners.
     *
     * @param minMoves the number of moves that balance requires
     * @param crowdedWindows the number of windows of {@link PartitionAssigner#SPACING} consecutive
     *     partitions that violate the rule under the previous owners and the current zones
     */
    static int extraMovesForSpacing(int minMoves, int crowdedWindows) {
        return 24 + minMoves / 8 + 2 * crowdedWindows;
    }
}

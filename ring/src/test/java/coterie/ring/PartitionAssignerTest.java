package coterie.ring;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.property.Property;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests partition assignment. <em>Spacing</em> is the rule that nearby partitions have distinct
 * zones or owners.
 */
class PartitionAssignerTest {

    private static final int HISTORIES = 80;
    private static final int CHANGES = 12;

    /** One membership change: the new members, and the partitions' owners before and after. */
    private record Change(List<Member> members, List<NodeId> before, List<NodeId> after) {

        int minMoves() {
            return AssignmentChecks.minimumMoves(members, before);
        }

        int extraMoves() {
            return AssignmentChecks.moves(before, after) - minMoves();
        }

        Quotas.AttainableSpacing attainableSpacing() {
            return PartitionAssignerTest.attainableSpacing(members, after.size());
        }

        int spacingViolationsBefore() {
            return switch (attainableSpacing()) {
                case ZONES -> AssignmentChecks.windowsWithRepeatedZone(members, before);
                case OWNERS, NEITHER -> AssignmentChecks.windowsWithRepeatedOwner(before);
            };
        }

        /**
         * Whether the precondition of {@link AssignmentChecks#extraMovesForSpacing} holds: there
         * are enough zones or owners, and none is large.
         */
        boolean isSpacingEasyToMeet() {
            Function<Member, String> groupOf =
                    attainableSpacing() == Quotas.AttainableSpacing.ZONES
                            ? Member::zone
                            : member -> member.id().value();
            Map<String, Integer> weights = new TreeMap<>();
            members.forEach(
                    member -> weights.merge(groupOf.apply(member), member.weight(), Integer::sum));
            int totalWeight = weights.values().stream().mapToInt(Integer::intValue).sum();
            int largest = Collections.max(weights.values());
            return weights.size() >= 2 * PartitionAssigner.SPACING
                    && 5 * PartitionAssigner.SPACING * largest <= 3 * totalWeight;
        }
    }

    @Test
    void ringStaysBalancedAndSpacedAcrossRandomMembershipChanges() {
        forEachChange(
                HISTORIES,
                change -> {
                    assertThat(AssignmentChecks.isBalanced(change.members, change.after)).isTrue();
                    switch (change.attainableSpacing()) {
                        case ZONES ->
                                assertThat(
                                                AssignmentChecks.windowsWithRepeatedZone(
                                                        change.members, change.after))
                                        .isZero();
                        case OWNERS ->
                                assertThat(AssignmentChecks.windowsWithRepeatedOwner(change.after))
                                        .isZero();
                        case NEITHER -> {}
                    }
                });
    }

    @Test
    void extraMovesAreBoundedWhenSpacingIsEasyToMeet() {
        List<Integer> extraMoves = new ArrayList<>();
        forEachChange(
                HISTORIES,
                change -> {
                    if (change.isSpacingEasyToMeet()
                            && change.attainableSpacing() != Quotas.AttainableSpacing.NEITHER) {
                        assertThat(change.extraMoves())
                                .isLessThanOrEqualTo(
                                        AssignmentChecks.extraMovesForSpacing(
                                                change.minMoves(),
                                                change.spacingViolationsBefore()));
                        extraMoves.add(change.extraMoves());
                    }
                });
        assertThat(extraMoves).hasSizeGreaterThan(Property.share(200));
        assertThat(extraMoves.stream().mapToInt(Integer::intValue).average().orElseThrow())
                .isLessThan(3);
    }

    @Test
    @Tag("ci")
    @Tag("properties")
    void extraMovesAreBoundedWhenSpacingIsImpossible() {
        List<Integer> extraMoves = new ArrayList<>();
        forEachChange(
                HISTORIES,
                change -> {
                    if (change.attainableSpacing() == Quotas.AttainableSpacing.NEITHER) {
                        assertThat(change.extraMoves())
                                .isLessThanOrEqualTo(
                                        PartitionAssigner.extraMovesToReduceCrowding(
                                                change.minMoves()));
                        extraMoves.add(change.extraMoves());
                    }
                });
        assertThat(extraMoves).hasSizeGreaterThan(40);
    }

    @Test
    void assignmentDoesNotDependOnMemberOrder() {
        forEachChange(
                HISTORIES / 8,
                change -> {
                    List<Member> shuffled = new ArrayList<>(change.members);
                    Collections.shuffle(shuffled, new Random(1));
                    assertThat(PartitionAssigner.rebalance(Claimants.from(shuffled), change.before))
                            .isEqualTo(change.after);
                });
    }

    @Test
    void noPartitionMovesWhenMembersAreUnchanged() {
        Property.forAll(
                100,
                MembershipHistories.members(20, 6, 3),
                members -> {
                    Claimants claimants = Claimants.from(members);
                    List<NodeId> owners = PartitionAssigner.initial(claimants, new Partitioner(64));
                    assertThat(PartitionAssigner.rebalance(claimants, owners)).isEqualTo(owners);
                });
    }

    private static void forEachChange(int histories, Property.PropertyCheck<Change> assertion) {
        Property.forAll(
                histories,
                MembershipHistories.histories(CHANGES),
                history -> {
                    List<NodeId> owners =
                            PartitionAssigner.initial(
                                    Claimants.from(history.steps().getFirst()),
                                    new Partitioner(history.partitions()));
                    for (List<Member> members :
                            history.steps().subList(1, history.steps().size())) {
                        List<NodeId> after =
                                PartitionAssigner.rebalance(Claimants.from(members), owners);
                        assertion.check(new Change(members, owners, after));
                        owners = after;
                    }
                });
    }

    private static Quotas.AttainableSpacing attainableSpacing(
            List<Member> members, int partitions) {
        Claimants claimants = Claimants.from(members);
        return new Quotas(
                        claimants,
                        partitions,
                        new int[claimants.count()],
                        PartitionAssigner.SPACING)
                .attainableSpacing();
    }
}

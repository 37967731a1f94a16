package coterie.ring;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Compares the partition assignment algorithm ({@link PartitionAssigner}) with a brute-force search
 * over small rings.
 */
class AssignmentOracleTest {

    /** The most moves by which the algorithm exceeds the optimum in these examples. */
    private static final int MAX_EXTRA_MOVES = 3;

    /** The members, and an arbitrary previous assignment that may include non-members. */
    private record Case(List<Member> members, List<NodeId> previousOwners) {}

    @Test
    void nearbyPartitionsGetDistinctZonesOrOwnersWheneverBalanceAllows() {
        Property.forAll(
                400,
                cases(),
                example -> {
                    AssignmentOracle oracle =
                            new AssignmentOracle(example.members, example.previousOwners);
                    Claimants claimants = Claimants.from(example.members);
                    List<NodeId> initial =
                            PartitionAssigner.initial(
                                    claimants, new Partitioner(example.previousOwners.size()));
                    List<NodeId> next =
                            PartitionAssigner.rebalance(claimants, example.previousOwners);
                    for (List<NodeId> owners : List.of(initial, next)) {
                        assertThat(AssignmentChecks.isBalanced(example.members, owners)).isTrue();
                        if (oracle.minMovesForDistinctZones() != AssignmentOracle.IMPOSSIBLE) {
                            assertThat(
                                            AssignmentChecks.windowsWithRepeatedZone(
                                                    example.members, owners))
                                    .isZero();
                        } else if (oracle.minMovesForDistinctOwners()
                                != AssignmentOracle.IMPOSSIBLE) {
                            assertThat(AssignmentChecks.windowsWithRepeatedOwner(owners)).isZero();
                        }
                    }
                });
    }

    @Test
    @Tag("ci")
    @Tag("properties")
    void rebalancingMovesAtMostThreePartitionsMoreThanTheOptimum() {
        Property.forAll(
                400,
                cases(),
                example -> {
                    AssignmentOracle oracle =
                            new AssignmentOracle(example.members, example.previousOwners);
                    int optimalMoves =
                            oracle.minMovesForDistinctZones() != AssignmentOracle.IMPOSSIBLE
                                    ? oracle.minMovesForDistinctZones()
                                    : oracle.minMovesForDistinctOwners()
                                                    != AssignmentOracle.IMPOSSIBLE
                                            ? oracle.minMovesForDistinctOwners()
                                            : oracle.minMovesForBalance();
                    List<NodeId> next =
                            PartitionAssigner.rebalance(
                                    Claimants.from(example.members), example.previousOwners);
                    assertThat(AssignmentChecks.moves(example.previousOwners, next))
                            .isLessThanOrEqualTo(optimalMoves + MAX_EXTRA_MOVES);
                    assertThat(oracle.minMovesForBalance())
                            .isEqualTo(
                                    AssignmentChecks.minimumMoves(
                                            example.members, example.previousOwners));
                });
    }

    private static Gen<Case> cases() {
        return random -> {
            List<Member> members = MembershipHistories.members(5, 5, 3).generate(random.split());
            int partitions = 1 << random.nextInt(4);
            List<NodeId> previousOwners = new ArrayList<>();
            for (int i = 0; i < partitions; i++) {
                previousOwners.add(new NodeId("n" + random.nextInt(6)));
            }
            return new Case(members, List.copyOf(previousOwners));
        };
    }
}

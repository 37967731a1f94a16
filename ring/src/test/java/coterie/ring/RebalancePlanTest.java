package coterie.ring;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class RebalancePlanTest {

    private static final Ring FOUR_NODE_RING = Ring.initial(members(4), 64);

    private static List<Member> members(int count) {
        List<Member> members = new ArrayList<>();
        for (int i = 1; i <= count; i++) {
            members.add(Member.of(new NodeId("n" + i)));
        }
        return members;
    }

    @Test
    void planReportsActualMovesAndTheMinimumThatBalanceRequires() {
        for (int count = 2; count <= 9; count++) {
            List<Member> next = members(count);
            RebalancePlan plan =
                    RebalancePlan.between(FOUR_NODE_RING, FOUR_NODE_RING.next(next), 3);
            assertThat(plan.minMovedPartitions())
                    .isEqualTo(AssignmentChecks.minimumMoves(next, FOUR_NODE_RING.owners()));
            assertThat(plan.movedPartitions())
                    .isEqualTo(
                            AssignmentChecks.moves(
                                    FOUR_NODE_RING.owners(), FOUR_NODE_RING.next(next).owners()))
                    .isGreaterThanOrEqualTo(plan.minMovedPartitions());
        }
    }

    @Test
    void replacementMovesOnlyThePartitionsOfTheReplacedMember() {
        NodeId n2 = new NodeId("n2");
        Ring next = FOUR_NODE_RING.replacing(n2, Member.of(new NodeId("n5")));
        RebalancePlan plan = RebalancePlan.between(FOUR_NODE_RING, next, 3);
        assertThat(plan.movedPartitions())
                .isEqualTo(plan.minMovedPartitions())
                .isEqualTo(Ownership.partitionsOwnedBy(FOUR_NODE_RING, n2).size());
        assertThat(plan.transfers()).allMatch(transfer -> transfer.from().equals(n2));
    }

    @Test
    void planIsEmptyForIdenticalRings() {
        assertThat(RebalancePlan.between(FOUR_NODE_RING, FOUR_NODE_RING, 3))
                .isEqualTo(new RebalancePlan(List.of(), 0, 0));
    }
}

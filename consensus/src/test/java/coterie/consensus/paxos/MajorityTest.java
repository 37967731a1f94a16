package coterie.consensus.paxos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.consensus.Voters;
import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class MajorityTest {

    private static Voters voters(int size) {
        Voters voters = Voters.EMPTY;
        for (int i = 1; i <= size; i++) {
            voters = voters.with(new NodeId("n" + i), i);
        }
        return voters;
    }

    private static boolean isMajority(Voters voters, int voterMask) {
        Majority majority = new Majority(voters);
        for (int i = 1; i <= voters.size(); i++) {
            if ((voterMask >> (i - 1) & 1) == 1) {
                majority.add(new NodeId("n" + i), i);
            }
        }
        return majority.isReached();
    }

    @Test
    void majorityNeedsMoreThanHalfSoAnyTwoIntersect() {
        for (int size = 1; size <= Voters.MAX_VOTERS; size++) {
            List<Integer> majorities = new ArrayList<>();
            for (int voterMask = 0; voterMask < 1 << size; voterMask++) {
                boolean expected = 2 * Integer.bitCount(voterMask) > size;
                assertThat(isMajority(voters(size), voterMask)).isEqualTo(expected);
                if (expected) {
                    majorities.add(voterMask);
                }
            }
            for (int firstMask : majorities) {
                assertThat(majorities).allMatch(secondMask -> (firstMask & secondMask) != 0);
            }
        }
    }

    @Test
    void nonVotersUnadmittedIncarnationsAndDuplicatesDoNotCount() {
        Majority majority = new Majority(voters(3));

        majority.add(new NodeId("n1"), 1);
        majority.add(new NodeId("n1"), 1);
        majority.add(new NodeId("n2"), 7);
        majority.add(new NodeId("n3"), Voters.UNKNOWN_INCARNATION);
        majority.add(new NodeId("n9"), 9);

        assertThat(majority.isReached()).isFalse();
        assertThat(majority.pendingVoters()).containsExactly(new NodeId("n2"), new NodeId("n3"));
    }

    @Test
    void emptyVoterSetHasNoMajority() {
        assertThat(new Majority(Voters.EMPTY).isReached()).isFalse();
    }

    @Test
    void anEighthVoterIsRejected() {
        assertThat(voters(Voters.MAX_VOTERS).size()).isEqualTo(7);
        assertThatThrownBy(() -> voters(Voters.MAX_VOTERS + 1))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("8 voters");
    }

    @Test
    void votersToStringListsNodesAndIncarnations() {
        assertThat(voters(2).with(new NodeId("n2"), Voters.UNKNOWN_INCARNATION))
                .hasToString("{n1:1, n2:?}");
    }
}

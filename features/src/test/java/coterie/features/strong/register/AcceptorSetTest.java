package coterie.features.strong.register;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.NodeId;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AcceptorSetTest {
    private static List<NodeId> nodes(int first, int last) {
        return IntStream.rangeClosed(first, last).mapToObj(i -> new NodeId("n" + i)).toList();
    }

    @ParameterizedTest
    @CsvSource({"1, 1", "2, 2", "3, 2", "4, 3", "5, 3"})
    void quorumIsMoreThanHalfAndMeetsEverySetOfSources(int size, int majority) {
        AcceptorSet acceptors = new AcceptorSet(List.of(nodes(1, size)));

        assertThat(acceptors.majority()).isEqualTo(majority);
        assertThat(acceptors.isQuorum(nodes(1, majority)::contains)).isTrue();
        assertThat(acceptors.isQuorum(nodes(2, majority)::contains)).isFalse();
        assertThat(acceptors.requiredCatchUpSources() + majority).isEqualTo(size + 1);
    }

    @Test
    void ringChangeNeedsBothMajoritiesAndCompleteReplicasInTheCurrentRing() {
        AcceptorSet acceptors = new AcceptorSet(List.of(nodes(1, 3), nodes(2, 4)));

        assertThat(acceptors.isQuorum(nodes(1, 2)::contains)).isFalse();
        assertThat(acceptors.isQuorum(nodes(3, 4)::contains)).isFalse();
        assertThat(acceptors.isQuorum(_ -> true, nodes(1, 2)::contains)).isTrue();
        assertThat(acceptors.isQuorum(_ -> true, nodes(3, 4)::contains)).isFalse();
    }
}

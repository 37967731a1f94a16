package coterie.features.strong.register;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.register.Ballot;
import coterie.cluster.register.RegisterOperation;
import coterie.cluster.register.RegisterState;
import coterie.ring.NodeId;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class QuorumReadTest {

    private static final List<NodeId> NODES =
            List.of(new NodeId("n1"), new NodeId("n2"), new NodeId("n3"));

    private static AcceptorReply.CurrentState reply(long round, boolean voted) {
        return new AcceptorReply.CurrentState(
                new Ballot(1, round, 1), voted, true, RegisterState.absent(Ballot.NONE));
    }

    @ParameterizedTest
    @CsvSource({"2, true, COMPLETED", "2, false, PENDING", "1, true, PENDING"})
    void onlyVotesInTheSameBallotFormAMajority(
            long round, boolean voted, QuorumRead.Progress expected) {
        QuorumRead read =
                new QuorumRead(
                        new AcceptorSet(List.of(NODES)),
                        new Proposal(new RegisterOperation.Read(null), _ -> {}),
                        () -> 0);

        assertThat(read.onReply(NODES.get(0), reply(round, voted)))
                .isEqualTo(QuorumRead.Progress.PENDING);
        assertThat(read.onReply(NODES.get(1), reply(2, true))).isEqualTo(expected);
    }
}

package coterie.features.strong.register;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.register.Ballot;
import coterie.cluster.register.FencingToken;
import coterie.cluster.register.RegisterOperation;
import coterie.cluster.register.RegisterResult;
import coterie.cluster.register.RegisterState;
import coterie.cluster.register.Version;
import coterie.ring.NodeId;
import coterie.storage.version.Content;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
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

    private final List<RegisterResult> results = new ArrayList<>();

    private QuorumRead newRead(RegisterOperation operation) {
        return new QuorumRead(
                new AcceptorSet(List.of(NODES)), new Proposal(operation, results::add), () -> 0);
    }

    private static AcceptorReply.CurrentState voteForValue(long round) {
        Ballot ballot = new Ballot(1, round, 1);
        Content value = new Content("t", new byte[] {(byte) round});
        RegisterState state =
                RegisterState.absent(Ballot.NONE).withWrite(new Version(1, round), value, ballot);
        return new AcceptorReply.CurrentState(ballot, true, true, state);
    }

    @Test
    void valueComesFromAReplyOfTheChosenBallotThatHasIt() {
        QuorumRead read = newRead(new RegisterOperation.Read(null));

        read.onReply(NODES.get(0), voteForValue(1));
        read.onReply(NODES.get(1), voteForValue(2).withoutValues());
        read.onReply(NODES.get(2), voteForValue(2));

        assertThat(results).containsExactly(new RegisterResult.Found(voteForValue(2).state()));
    }

    @Test
    void repliesWithoutAMajorityNeedARound() {
        QuorumRead read = newRead(new RegisterOperation.Read(null));
        read.onReply(NODES.get(0), reply(1, true));
        read.onReply(NODES.get(1), reply(2, true));

        assertThat(read.onReply(NODES.get(2), reply(3, true)))
                .isEqualTo(QuorumRead.Progress.NEEDS_ROUND);
    }

    @Test
    void proposalThatChangesTheRegisterNeedsARound() {
        QuorumRead read = newRead(new RegisterOperation.Read(new FencingToken("lock", 1)));
        read.onReply(NODES.get(0), reply(1, true));

        assertThat(read.onReply(NODES.get(1), reply(1, true)))
                .isEqualTo(QuorumRead.Progress.NEEDS_ROUND);
        assertThat(results).isEmpty();
    }
}

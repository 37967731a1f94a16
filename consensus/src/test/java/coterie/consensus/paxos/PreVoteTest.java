package coterie.consensus.paxos;

import static coterie.consensus.paxos.SingleNodeFixture.N1;
import static coterie.consensus.paxos.SingleNodeFixture.N2;
import static coterie.consensus.paxos.SingleNodeFixture.N3;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.consensus.Generation;
import coterie.consensus.LogSlot;
import coterie.consensus.paxos.PaxosMessage.Confirm;
import coterie.consensus.paxos.PaxosMessage.Prepare;
import coterie.consensus.paxos.PaxosMessage.Promise;
import coterie.consensus.paxos.PaxosMessage.Refuse;
import org.junit.jupiter.api.Test;

class PreVoteTest {
    private static final Prepare FROM_N3 =
            new Prepare(Generation.FIRST, LogSlot.FIRST, new Ballot(0, N3));

    private final SingleNodeFixture fixture =
            new SingleNodeFixture(SingleNodeFixture.admittedVoterState());

    private Ballot promised() {
        return AcceptorState.of(fixture.durableState).promised();
    }

    @Test
    void aVoterThatGetsNoResponseNeverRaisesItsBallot() {
        fixture.peersSupportPreVotes = false;
        fixture.advanceMillis(60_000);

        assertThat(promised()).isEqualTo(Ballot.NONE);
    }

    @Test
    void aVoterSupportsACandidateOnlyOnceItsLeaderIsSilent() {
        fixture.receive(N2, new Confirm(Generation.FIRST, LogSlot.FIRST, new Ballot(1, N2), 1));

        assertThat(fixture.advanceMillis(1_950).clearRecorded().receive(N3, FROM_N3).sentTo(N3))
                .isEmpty();
        assertThat(fixture.advanceMillis(50).clearRecorded().receive(N3, FROM_N3).sentTo(N3))
                .singleElement()
                .isInstanceOf(Promise.class);
        assertThat(promised()).isEqualTo(Ballot.NONE);
    }

    @Test
    void aLeaderSupportsNobody() {
        assertThat(fixture.becomeLeader().clearRecorded().receive(N3, FROM_N3).sentTo(N3))
                .isEmpty();
    }

    @Test
    void theRejectionOfAnOlderReleaseIsNoSupport() {
        fixture.peersSupportPreVotes = false;
        fixture.advanceMillis(5_000)
                .receive(
                        N2,
                        new Refuse(
                                Generation.FIRST,
                                LogSlot.FIRST,
                                new Ballot(0, N1),
                                new Ballot(1, N3)));

        assertThat(promised()).isEqualTo(Ballot.NONE);
    }
}

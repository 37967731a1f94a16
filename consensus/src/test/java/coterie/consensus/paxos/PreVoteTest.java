package coterie.consensus.paxos;

import static coterie.consensus.paxos.SingleNodeFixture.N1;
import static coterie.consensus.paxos.SingleNodeFixture.N2;
import static coterie.consensus.paxos.SingleNodeFixture.N3;
import static coterie.consensus.paxos.SingleNodeFixture.PEER_INCARNATION;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.consensus.Entry;
import coterie.consensus.Generation;
import coterie.consensus.LogSlot;
import coterie.consensus.ProposalId;
import coterie.consensus.Voters;
import coterie.consensus.paxos.PaxosMessage.Confirm;
import coterie.consensus.paxos.PaxosMessage.Prepare;
import coterie.consensus.paxos.PaxosMessage.Promise;
import coterie.consensus.paxos.PaxosMessage.Refuse;
import coterie.ring.NodeId;
import org.junit.jupiter.api.Test;

class PreVoteTest {
    private static final NodeId N4 = new NodeId("n4");
    private static final Voters VOTERS = SingleNodeFixture.admittedVoterState().snapshot().voters();
    private static final Promise SUPPORT =
            SingleNodeFixture.promise(LogSlot.FIRST, new Ballot(0, N1));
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
        fixture.receive(N2, heartbeat(N2));

        assertThat(fixture.advanceMillis(1_950).clearRecorded().receive(N3, FROM_N3).sentTo(N3))
                .isEmpty();
        assertThat(fixture.advanceMillis(50).clearRecorded().receive(N3, FROM_N3).sentTo(N3))
                .singleElement()
                .isInstanceOf(Promise.class);
        assertThat(promised()).isEqualTo(Ballot.NONE);
    }

    @Test
    void aVoterSupportsItsOwnLeaderWhichHasSteppedDown() {
        fixture.receive(N3, heartbeat(N3)).clearRecorded().receive(N3, FROM_N3);

        assertThat(fixture.sentTo(N3)).singleElement().isInstanceOf(Promise.class);
    }

    @Test
    void aCandidateThatHearsNobodyDoesNotPostponeTheElectionsOfOthers() {
        for (int i = 0; i < 20; i++) {
            fixture.receive(N3, FROM_N3).advanceMillis(200);
        }

        assertThat(promised().node()).isEqualTo(N1);
    }

    @Test
    void supportThatArrivesAfterTheLeaderIsBackNeverCounts() {
        fixture.peersSupportPreVotes = false;
        fixture.advanceMillis(5_000)
                .receive(N3, heartbeat(N3))
                .receive(N2, SUPPORT)
                .advanceMillis(5_000);

        assertThat(promised()).isEqualTo(Ballot.NONE);
    }

    @Test
    void aMajorityMustGiveItsSupportWithinOneElectionTimeout() {
        fixture.peersSupportPreVotes = false;
        chooseVoters(VOTERS.with(N4, PEER_INCARNATION).with(new NodeId("n5"), PEER_INCARNATION));
        Promise support = SingleNodeFixture.promise(LogSlot.FIRST.next(), new Ballot(0, N1));

        fixture.advanceMillis(5_000).receive(N2, support).receive(N2, support);
        fixture.advanceMillis(2_000).receive(N4, support);
        assertThat(promised()).isEqualTo(Ballot.NONE);

        fixture.advanceMillis(1_950).receive(N2, support);
        assertThat(promised()).isEqualTo(new Ballot(1, N1));
    }

    @Test
    void aTakeoverFromASickLeaderSkipsThePreVoteOnce() {
        fixture.peersSupportPreVotes = false;
        fixture.receive(N2, heartbeat(N2)).node.expireElectionTimeout(fixture.nowNanos);
        fixture.advanceMillis(60_000);

        assertThat(promised()).isEqualTo(new Ballot(1, N1));
    }

    @Test
    void aLeaderThatLeavesTheVotersIsReplacedWithoutAnElectionTimeout() {
        chooseVoters(VOTERS.without(N2).with(N4, PEER_INCARNATION));
        fixture.advanceMillis(200);

        assertThat(promised().node()).isEqualTo(N1);
    }

    @Test
    void aLeaderThatReplacesAnotherVoterStays() {
        chooseVoters(VOTERS.without(N3).with(N4, PEER_INCARNATION));
        fixture.advanceMillis(1_950);

        assertThat(promised()).isEqualTo(Ballot.NONE);
    }

    private void chooseVoters(Voters voters) {
        Entry change = new Entry.ChangeVoters(new ProposalId(N2, 1, LogSlot.ZERO), VOTERS, voters);
        fixture.receive(
                N2,
                new PaxosMessage.Chosen(
                        Generation.FIRST, LogSlot.FIRST, new Ballot(1, N2), change));
    }

    private static Confirm heartbeat(NodeId leader) {
        return new Confirm(Generation.FIRST, LogSlot.FIRST, new Ballot(1, leader), 1);
    }

    @Test
    void aLeaderSupportsNobody() {
        assertThat(fixture.becomeLeader().clearRecorded().receive(N3, FROM_N3).sentTo(N3))
                .isEmpty();
    }

    @Test
    void aRejectionIsNoSupport() {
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

package coterie.consensus.paxos;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.consensus.Bytes;
import coterie.consensus.Generation;
import coterie.consensus.LogMessage;
import coterie.consensus.LogSlot;
import coterie.consensus.Snapshot;
import coterie.consensus.Voters;
import coterie.consensus.member.DurableState;
import coterie.consensus.member.LogSettings;
import coterie.consensus.member.MemberMessage;
import coterie.ring.NodeId;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests how non-voting members learn which node is the leader. */
class LeaderDiscoveryTest {

    private static final Generation GENERATION = Generation.FIRST;
    private static final LogSlot SLOT = LogSlot.FIRST;

    @Test
    void newLeaderAnnouncesItselfToNonVoters() {
        Voters twoVoters =
                Voters.EMPTY
                        .with(SingleNodeFixture.N1, SingleNodeFixture.INCARNATION)
                        .with(SingleNodeFixture.N2, SingleNodeFixture.PEER_INCARNATION);
        SingleNodeFixture voter = nodeWithVoters(twoVoters).becomeLeader();

        assertThat(voter.sentTo(SingleNodeFixture.N3))
                .singleElement()
                .isEqualTo(
                        new MemberMessage.Entries(
                                GENERATION, SLOT, List.of(), SLOT, SingleNodeFixture.N1));
    }

    @Test
    void nonVoterAcceptsIndirectLeaderReportOnlyAfterItsLeaderIsSilent() {
        SingleNodeFixture member =
                nodeWithVoters(
                        Voters.EMPTY
                                .with(SingleNodeFixture.N2, SingleNodeFixture.PEER_INCARNATION)
                                .with(
                                        SingleNodeFixture.N3,
                                        SingleNodeFixture.PEER_INCARNATION + 1));
        member.receive(SingleNodeFixture.N2, leaderReport(SingleNodeFixture.N2));
        assertThat(member.node.leader(member.nowNanos)).isEqualTo(SingleNodeFixture.N2);

        member.receive(SingleNodeFixture.N3, leaderReport(SingleNodeFixture.N3));
        assertThat(member.node.leader(member.nowNanos)).isEqualTo(SingleNodeFixture.N3);

        NodeId other = new NodeId("n4");
        member.receive(SingleNodeFixture.N2, leaderReport(other));
        assertThat(member.node.leader(member.nowNanos)).isEqualTo(SingleNodeFixture.N3);

        member.advanceMillis(LogSettings.DEFAULT.pollNanos() / SingleNodeFixture.NANOS_PER_MILLI);
        member.receive(SingleNodeFixture.N2, leaderReport(other));
        assertThat(member.node.leader(member.nowNanos)).isEqualTo(other);
    }

    @Test
    void presumedLeaderThatNamesAnotherIsBelievedAtOnce() {
        SingleNodeFixture member =
                nodeWithVoters(
                        Voters.EMPTY
                                .with(SingleNodeFixture.N2, SingleNodeFixture.PEER_INCARNATION)
                                .with(
                                        SingleNodeFixture.N3,
                                        SingleNodeFixture.PEER_INCARNATION + 1));
        member.receive(SingleNodeFixture.N2, leaderReport(SingleNodeFixture.N2));
        // The former leader's last claim arrives late.
        member.receive(SingleNodeFixture.N3, leaderReport(SingleNodeFixture.N3));

        member.receive(SingleNodeFixture.N3, leaderReport(SingleNodeFixture.N2));

        assertThat(member.node.leader(member.nowNanos)).isEqualTo(SingleNodeFixture.N2);
    }

    @Test
    void formerLeaderDoesNotBelieveThatItStillLeads() {
        SingleNodeFixture restarted = new SingleNodeFixture(SingleNodeFixture.admittedVoterState());

        restarted.receive(SingleNodeFixture.N2, leaderReport(SingleNodeFixture.N1));

        assertThat(restarted.node.leader(restarted.nowNanos)).isNull();
    }

    @Test
    void rolledBackMemberTellsTheVotersItsNewIncarnation() {
        SingleNodeFixture member =
                nodeWithVoters(
                        Voters.EMPTY.with(
                                SingleNodeFixture.N2, SingleNodeFixture.PEER_INCARNATION));

        member.execute(member.node.onRollbackDetected(member.nowNanos));

        assertThat(member.sentTo(SingleNodeFixture.N2))
                .containsExactly(
                        new MemberMessage.CatchUp(
                                GENERATION, SLOT, member.node.incarnationOf(SingleNodeFixture.N1)));
    }

    private static SingleNodeFixture nodeWithVoters(Voters voters) {
        return new SingleNodeFixture(
                DurableState.fresh(
                        Snapshot.initial(voters, Bytes.EMPTY), SingleNodeFixture.INCARNATION));
    }

    private static LogMessage leaderReport(NodeId leader) {
        return new MemberMessage.Entries(GENERATION, SLOT, List.of(), SLOT, leader);
    }
}

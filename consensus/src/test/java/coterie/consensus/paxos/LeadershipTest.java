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

/** Who leads, as members hear of it that do not vote. */
class LeadershipTest {

    private static final Generation G = Generation.FIRST;
    private static final LogSlot S = LogSlot.FIRST;

    @Test
    void aNewLeaderTellsTheMembersThatDoNotVote() {
        Voters two =
                Voters.NOBODY
                        .with(SingleNodeFixture.N1, SingleNodeFixture.INCARNATION)
                        .with(SingleNodeFixture.N2, SingleNodeFixture.OTHER);
        SingleNodeFixture voter = of(two).lead();

        assertThat(voter.sentTo(SingleNodeFixture.N3))
                .singleElement()
                .isEqualTo(new MemberMessage.Entries(G, S, List.of(), S, SingleNodeFixture.N1));
    }

    @Test
    void aMemberThatDoesNotVoteBelievesTheNewLeaderAndVotersWhereTheOldOneIsSilent() {
        SingleNodeFixture member =
                of(
                        Voters.NOBODY
                                .with(SingleNodeFixture.N2, SingleNodeFixture.OTHER)
                                .with(SingleNodeFixture.N3, SingleNodeFixture.OTHER + 1));
        member.hear(SingleNodeFixture.N2, leads(SingleNodeFixture.N2));
        assertThat(member.node.leader(member.nowNanos)).isEqualTo(SingleNodeFixture.N2);

        member.hear(SingleNodeFixture.N3, leads(SingleNodeFixture.N3));
        assertThat(member.node.leader(member.nowNanos)).isEqualTo(SingleNodeFixture.N3);

        member.hear(SingleNodeFixture.N3, leads(SingleNodeFixture.N2));
        assertThat(member.node.leader(member.nowNanos)).isEqualTo(SingleNodeFixture.N3);

        member.pass(LogSettings.DEFAULT.pollNanos() / SingleNodeFixture.MILLIS);
        member.hear(SingleNodeFixture.N3, leads(SingleNodeFixture.N2));
        assertThat(member.node.leader(member.nowNanos)).isEqualTo(SingleNodeFixture.N2);
    }

    private static SingleNodeFixture of(Voters voters) {
        return new SingleNodeFixture(
                DurableState.fresh(
                        Snapshot.initial(voters, Bytes.EMPTY), SingleNodeFixture.INCARNATION));
    }

    private static LogMessage leads(NodeId leader) {
        return new MemberMessage.Entries(G, S, List.of(), S, leader);
    }
}

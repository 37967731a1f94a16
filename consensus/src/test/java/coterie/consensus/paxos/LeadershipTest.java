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
        Voters two = Voters.NOBODY.with(Solo.N1, Solo.INCARNATION).with(Solo.N2, Solo.OTHER);
        Solo voter = of(two).lead();

        assertThat(voter.sentTo(Solo.N3))
                .singleElement()
                .isEqualTo(new MemberMessage.Entries(G, S, List.of(), S, Solo.N1));
    }

    @Test
    void aMemberThatDoesNotVoteBelievesTheNewLeaderAndVotersWhereTheOldOneIsSilent() {
        Solo member = of(Voters.NOBODY.with(Solo.N2, Solo.OTHER).with(Solo.N3, Solo.OTHER + 1));
        member.hear(Solo.N2, leads(Solo.N2));
        assertThat(member.node.leader(member.nowNanos)).isEqualTo(Solo.N2);

        member.hear(Solo.N3, leads(Solo.N3));
        assertThat(member.node.leader(member.nowNanos)).isEqualTo(Solo.N3);

        member.hear(Solo.N3, leads(Solo.N2));
        assertThat(member.node.leader(member.nowNanos)).isEqualTo(Solo.N3);

        member.pass(LogSettings.DEFAULT.pollNanos() / Solo.MILLIS);
        member.hear(Solo.N3, leads(Solo.N2));
        assertThat(member.node.leader(member.nowNanos)).isEqualTo(Solo.N2);
    }

    private static Solo of(Voters voters) {
        return new Solo(
                DurableState.fresh(Snapshot.initial(voters, Bytes.EMPTY), Solo.INCARNATION));
    }

    private static LogMessage leads(NodeId leader) {
        return new MemberMessage.Entries(G, S, List.of(), S, leader);
    }
}

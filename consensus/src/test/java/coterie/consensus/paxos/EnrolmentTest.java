package coterie.consensus.paxos;

import static coterie.consensus.paxos.SingleNodeFixture.N2;
import static coterie.consensus.paxos.SingleNodeFixture.N3;
import static coterie.consensus.paxos.SingleNodeFixture.OTHER;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.consensus.Generation;
import coterie.consensus.LogSlot;
import coterie.consensus.Voters;
import coterie.consensus.member.Enrolment;
import coterie.consensus.member.LogEvent;
import coterie.consensus.member.MemberMessage.Enrol;
import coterie.consensus.member.MemberMessage.Enrolled;
import coterie.consensus.paxos.PaxosMessage.Prepare;
import org.junit.jupiter.api.Test;

class EnrolmentTest {

    private static final Generation G = Generation.FIRST;
    private static final long OWN = 0x11;
    private static final long EARLIER = 0x10;

    @Test
    void aInitialMemberVotesOnlyOnceEnoughOthersKnowIt() {
        SingleNodeFixture initialMember = new SingleNodeFixture(SingleNodeFixture.initial(OWN));
        Prepare request = new Prepare(G, LogSlot.FIRST, new Ballot(1, N2));

        initialMember.hear(N2, request).hear(N2, new Enrolled(G, OWN, OTHER)).hear(N2, request);
        assertThat(initialMember.sentTo(N2)).isEmpty();

        initialMember.hear(N3, new Enrolled(G, OWN, OTHER)).hear(N2, request);
        assertThat(initialMember.sentTo(N2))
                .singleElement()
                .isInstanceOf(PaxosMessage.Promise.class);
        assertThat(initialMember.disk.enrolled()).isTrue();
    }

    @Test
    void aInitialMemberThatLostItsDiskIsNotLetIn() {
        SingleNodeFixture wiped = new SingleNodeFixture(SingleNodeFixture.initial(OWN));

        wiped.hear(N2, new Enrolled(G, EARLIER, OTHER)).hear(N3, new Enrolled(G, OWN, OTHER));
        wiped.pass(60_000);

        assertThat(wiped.node.mayVote()).isFalse();
        assertThat(wiped.ballot()).isEqualTo(Ballot.NONE);
    }

    @Test
    void theFirstIncarnationMetIsNotedOnDiskAndToldEverAfter() {
        SingleNodeFixture initialMember = new SingleNodeFixture(SingleNodeFixture.initial(OWN));
        initialMember.hear(N2, new Enrol(G, EARLIER));

        SingleNodeFixture restarted = new SingleNodeFixture(initialMember.disk);
        restarted.hear(N2, new Enrol(G, EARLIER + 1));

        assertThat(restarted.sentTo(N2)).containsExactly(new Enrolled(G, EARLIER, OWN));
        assertThat(restarted.events).containsExactly(LogEvent.ENROLMENT_REFUSED);
    }

    @Test
    void noMajorityIsLeftThatKeptItsDisksWhereTwoIncarnationsAreLetIn() {
        for (int initialMembers = 1; initialMembers <= Voters.MAX; initialMembers++) {
            int needed = Enrolment.needed(initialMembers);
            int inBothSets = Math.max(0, 2 * needed - (initialMembers - 1));

            assertThat(needed).isLessThanOrEqualTo(initialMembers - 1);
            assertThat(1 + inBothSets).isGreaterThan((initialMembers - 1) / 2);
        }
    }
}

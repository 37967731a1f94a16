package coterie.consensus.paxos;

import static coterie.consensus.paxos.SingleNodeFixture.N2;
import static coterie.consensus.paxos.SingleNodeFixture.N3;
import static coterie.consensus.paxos.SingleNodeFixture.PEER_INCARNATION;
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

    private static final Generation GENERATION = Generation.FIRST;
    private static final long LOCAL_INCARNATION = 0x11;
    private static final long EARLIER_INCARNATION = 0x10;

    @Test
    void initialMemberVotesOnlyAfterEnoughPeersConfirmItsIncarnation() {
        SingleNodeFixture initialMember =
                new SingleNodeFixture(SingleNodeFixture.bootstrapState(LOCAL_INCARNATION));
        Prepare request = new Prepare(GENERATION, LogSlot.FIRST, new Ballot(1, N2));

        initialMember
                .receive(N2, request)
                .receive(N2, new Enrolled(GENERATION, LOCAL_INCARNATION, PEER_INCARNATION))
                .receive(N2, request);
        assertThat(initialMember.sentTo(N2)).isEmpty();

        initialMember
                .receive(N3, new Enrolled(GENERATION, LOCAL_INCARNATION, PEER_INCARNATION))
                .receive(N2, request);
        assertThat(initialMember.sentTo(N2))
                .singleElement()
                .isInstanceOf(PaxosMessage.Promise.class);
        assertThat(initialMember.durableState.enrolled()).isTrue();
    }

    @Test
    void initialMemberThatLostItsDiskCannotEnrol() {
        SingleNodeFixture wiped =
                new SingleNodeFixture(SingleNodeFixture.bootstrapState(LOCAL_INCARNATION));

        wiped.receive(N2, new Enrolled(GENERATION, EARLIER_INCARNATION, PEER_INCARNATION))
                .receive(N3, new Enrolled(GENERATION, LOCAL_INCARNATION, PEER_INCARNATION));
        wiped.advanceMillis(60_000);

        assertThat(wiped.node.canVote()).isFalse();
        assertThat(wiped.ballot()).isEqualTo(Ballot.NONE);
    }

    @Test
    void firstIncarnationOfAPeerIsPersistedAndReportedAfterRestart() {
        SingleNodeFixture initialMember =
                new SingleNodeFixture(SingleNodeFixture.bootstrapState(LOCAL_INCARNATION));
        initialMember.receive(N2, new Enrol(GENERATION, EARLIER_INCARNATION));

        SingleNodeFixture restarted = new SingleNodeFixture(initialMember.durableState);
        restarted.receive(N2, new Enrol(GENERATION, EARLIER_INCARNATION + 1));

        assertThat(restarted.sentTo(N2))
                .containsExactly(new Enrolled(GENERATION, EARLIER_INCARNATION, LOCAL_INCARNATION));
        assertThat(restarted.events).containsExactly(LogEvent.ENROLMENT_REFUSED);
    }

    @Test
    void twoIncarnationsCanEnrolOnlyIfAtLeastHalfTheMembersLoseDisks() {
        for (int initialMembers = 1; initialMembers <= Voters.MAX_VOTERS; initialMembers++) {
            int required = Enrolment.requiredConfirmations(initialMembers);
            int peersConfirmingBoth = Math.max(0, 2 * required - (initialMembers - 1));

            assertThat(required).isLessThanOrEqualTo(initialMembers - 1);
            assertThat(1 + peersConfirmingBoth).isGreaterThan((initialMembers - 1) / 2);
        }
    }
}

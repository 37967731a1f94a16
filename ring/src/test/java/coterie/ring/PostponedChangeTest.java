package coterie.ring;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.RingChangeResult.Accepted;
import coterie.ring.RingChangeResult.Rejected;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A change that waits to begin, and what an operator can do meanwhile. */
class PostponedChangeTest {

    private static final int N = 3;
    private static final Member NEWCOMER = Member.of(id(9));
    private static final RingChange JOIN = new RingChange.Join(NEWCOMER);

    private final Membership initial =
            Membership.initial(
                    Ring.initial(
                            IntStream.rangeClosed(1, 4).mapToObj(i -> Member.of(id(i))).toList(),
                            16));
    private final Membership waiting = accepted(initial.postpone(JOIN, N));

    private static NodeId id(int number) {
        return new NodeId("n" + number);
    }

    private static Membership accepted(RingChangeResult result) {
        return ((Accepted) result).newMembership();
    }

    private void assertWaitsOnOldRing(Membership membership) {
        assertThat(membership.topology().isChanging()).isFalse();
        assertThat(membership.ring().hasSamePreferenceLists(initial.ring())).isTrue();
        assertThat(membership.states()).containsEntry(NEWCOMER.id(), MemberState.STANDBY);
        assertThat(membership.newcomers()).containsExactly(NEWCOMER.id());
    }

    @Test
    void newcomerIsAStandbyUntilItsJoinBegins() {
        assertWaitsOnOldRing(waiting);
        assertThat(waiting.epoch()).isEqualTo(initial.epoch().next());

        Membership joined = waiting.resume(N).advance().advance();

        assertThat(joined.hasChange()).isFalse();
        assertThat(joined.ring().hasSamePreferenceLists(JOIN.appliedTo(initial.ring()))).isTrue();
    }

    @Test
    void stepBackReversesEveryStepAndKeepsTheNewcomer() {
        Membership begun = waiting.resume(N);
        assertWaitsOnOldRing(begun.stepBack());

        Membership reversing = begun.advance().stepBack();

        assertThat(reversing.topology().isChanging()).isTrue();
        assertThat(reversing.topology().readRing().hasSamePreferenceLists(initial.ring())).isTrue();
        assertWaitsOnOldRing(reversing.advance());
        assertThat(reversing.advance().pendingDrops()).containsKey(NEWCOMER.id());
    }

    @Test
    void cancellationRemovesTheNewcomerInEveryState() {
        Membership reversing = waiting.resume(N).advance().stepBack();
        for (Membership cancelled :
                new Membership[] {
                    accepted(waiting.cancel()), accepted(reversing.cancel()).advance()
                }) {
            assertThat(cancelled.hasChange()).isFalse();
            assertThat(cancelled.states()).doesNotContainKey(NEWCOMER.id());
            assertThat(cancelled.formerMembers()).containsExactly(NEWCOMER.id());
        }
    }

    @Test
    void joinOutlastsTheRemovalOfTheMemberThatItWaitsFor() {
        Membership removing = accepted(waiting.propose(new RingChange.Remove(id(1), false), N));
        assertThat(removing.stepBack()).isEqualTo(removing);

        Membership removed = removing.advance().advance();

        assertThat(removed.membersNeededByChange(N)).doesNotContain(id(1)).contains(NEWCOMER.id());
        assertThat(removed.resume(N).advance().advance().ring().owners())
                .containsOnly(id(2), id(3), id(4), NEWCOMER.id());
    }

    @Test
    void newcomerCanReplaceTheDeadMemberInstead() {
        RingChange replace = new RingChange.Replace(id(1), NEWCOMER, true);

        Membership replaced = accepted(waiting.propose(replace, N)).advance().advance();

        assertThat(replaced.hasChange()).isFalse();
        assertThat(replaced.ring().owners()).containsOnly(id(2), id(3), id(4), NEWCOMER.id());
    }

    @Test
    void otherChangesMustWait() {
        assertThat(((Rejected) waiting.propose(new RingChange.Leave(id(1), false), N)).detail())
                .contains("n9 joins");
    }

    @Test
    void changeThatHasBecomeInvalidIsDropped() {
        Membership postponed =
                accepted(initial.propose(new RingChange.Leave(id(1), false), N)).stepBack();

        Membership dropped = postponed.resume(N + 1);

        assertThat(dropped.hasChange()).isFalse();
        assertThat(dropped.ring().members()).isEqualTo(initial.ring().members());
    }
}

package coterie.replication.register;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.storage.version.Content;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** What becomes of requests that come with the tokens of locks. */
class JudgementTest {

    private static final Ballot BALLOT = new Ballot(1, 1, 1);
    private static final Content CONTENT = new Content("text/plain", new byte[] {1});
    private static final Fence LOW = new Fence("lock", 4);
    private static final Fence HIGH = new Fence("lock", 5);
    private static final Version FIRST = new Version(1, 1);
    private static final Version SECOND = new Version(1, 2);

    private State state = State.absent(Ballot.NONE);

    private Outcome judge(Wish wish) {
        Judgement judged = Judgement.of(List.of(new Proposal(wish, _ -> {})), state, BALLOT);
        state = judged.after();
        return judged.outcomes().getFirst();
    }

    private Outcome put(Version version, @Nullable Fence fence) {
        return judge(new Wish.Write(version, Condition.Always.ALWAYS, CONTENT, fence));
    }

    private Outcome delete(Version version, @Nullable Fence fence) {
        return judge(new Wish.Write(version, Condition.Always.ALWAYS, null, fence));
    }

    @Test
    void whoComesWithALowerTokenIsRejected() {
        assertThat(put(FIRST, HIGH)).isEqualTo(new Outcome.Written(FIRST));
        State before = state;

        assertThat(put(SECOND, LOW)).isEqualTo(new Outcome.Fenced(HIGH));
        assertThat(delete(SECOND, LOW)).isEqualTo(new Outcome.Fenced(HIGH));
        assertThat(judge(new Wish.Read(LOW))).isEqualTo(new Outcome.Fenced(HIGH));
        assertThat(state).isSameAs(before);
    }

    @Test
    void whoComesWithTheSameTokenOrAHigherOneIsNotRejected() {
        put(FIRST, LOW);

        assertThat(put(SECOND, LOW)).isEqualTo(new Outcome.Written(SECOND));
        assertThat(judge(new Wish.Read(HIGH))).isInstanceOf(Outcome.Found.class);
        assertThat(put(new Version(1, 3), LOW)).isEqualTo(new Outcome.Fenced(HIGH));
    }

    @Test
    void whoComesWithoutATokenIsLetThroughAndLeavesTheHighest() {
        put(FIRST, HIGH);

        assertThat(put(SECOND, null)).isEqualTo(new Outcome.Written(SECOND));
        assertThat(judge(new Wish.Read(null))).isEqualTo(new Outcome.Found(state));
        assertThat(state.fence()).isEqualTo(HIGH);
    }

    @Test
    void noOtherLockGuardsTheKey() {
        put(FIRST, LOW);

        assertThat(put(SECOND, new Fence("other", 9))).isEqualTo(new Outcome.Fenced(LOW));
        assertThat(state.fence()).isEqualTo(LOW);
    }

    @Test
    void aDeletedKeyRemembersTheToken() {
        put(FIRST, HIGH);
        delete(SECOND, null);

        assertThat(put(new Version(1, 3), LOW)).isEqualTo(new Outcome.Fenced(HIGH));
    }

    @Test
    void aWriteWhoseConditionFailsLeavesItsToken() {
        put(FIRST, LOW);

        assertThat(judge(new Wish.Write(SECOND, Condition.Absent.ABSENT, CONTENT, HIGH)))
                .isEqualTo(new Outcome.ConditionFailed(FIRST));
        assertThat(state.version()).isEqualTo(FIRST);
        assertThat(state.fence()).isEqualTo(HIGH);
    }

    @Test
    void aWriteThatHasTakenEffectIsNotRejectedAfterwards() {
        put(FIRST, LOW);
        judge(new Wish.Read(HIGH));

        assertThat(put(FIRST, LOW)).isEqualTo(new Outcome.Written(FIRST));
        assertThat(state.fence()).isEqualTo(HIGH);
    }
}

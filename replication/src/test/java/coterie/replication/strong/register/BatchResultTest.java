package coterie.replication.strong.register;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** What becomes of requests that come with the tokens of locks. */
class BatchResultTest {

    private static final Ballot BALLOT = new Ballot(1, 1, 1);
    private static final Content CONTENT = new Content("text/plain", new byte[] {1});
    private static final FencingToken LOW = new FencingToken("lock", 4);
    private static final FencingToken HIGH = new FencingToken("lock", 5);
    private static final Version FIRST = new Version(1, 1);
    private static final Version SECOND = new Version(1, 2);

    private RegisterState state = RegisterState.absent(Ballot.NONE);

    private RegisterResult judge(RegisterOperation wish) {
        BatchResult judged =
                BatchResult.of(
                        List.of(new Proposal(wish, _ -> {})), state, BALLOT, () -> Value.NO_TIME);
        state = judged.after();
        return judged.outcomes().getFirst();
    }

    private RegisterResult put(Version version, @Nullable FencingToken fence) {
        return judge(new RegisterOperation.Write(version, Condition.Always.ALWAYS, CONTENT, fence));
    }

    private RegisterResult delete(Version version, @Nullable FencingToken fence) {
        return judge(
                new RegisterOperation.Write(
                        version, Condition.Always.ALWAYS, Tombstone.TOMBSTONE, fence));
    }

    @Test
    void whoComesWithALowerTokenIsRejected() {
        assertThat(put(FIRST, HIGH)).isEqualTo(new RegisterResult.Written(FIRST));
        RegisterState before = state;

        assertThat(put(SECOND, LOW)).isEqualTo(new RegisterResult.Fenced(HIGH));
        assertThat(delete(SECOND, LOW)).isEqualTo(new RegisterResult.Fenced(HIGH));
        assertThat(judge(new RegisterOperation.Read(LOW)))
                .isEqualTo(new RegisterResult.Fenced(HIGH));
        assertThat(state).isSameAs(before);
    }

    @Test
    void whoComesWithTheSameTokenOrAHigherOneIsNotRejected() {
        put(FIRST, LOW);

        assertThat(put(SECOND, LOW)).isEqualTo(new RegisterResult.Written(SECOND));
        assertThat(judge(new RegisterOperation.Read(HIGH)))
                .isInstanceOf(RegisterResult.Found.class);
        assertThat(put(new Version(1, 3), LOW)).isEqualTo(new RegisterResult.Fenced(HIGH));
    }

    @Test
    void whoComesWithoutATokenIsLetThroughAndLeavesTheHighest() {
        put(FIRST, HIGH);

        assertThat(put(SECOND, null)).isEqualTo(new RegisterResult.Written(SECOND));
        assertThat(judge(new RegisterOperation.Read(null)))
                .isEqualTo(new RegisterResult.Found(state));
        assertThat(state.fence()).isEqualTo(HIGH);
    }

    @Test
    void noOtherLockGuardsTheKey() {
        put(FIRST, LOW);

        assertThat(put(SECOND, new FencingToken("other", 9)))
                .isEqualTo(new RegisterResult.Fenced(LOW));
        assertThat(state.fence()).isEqualTo(LOW);
    }

    @Test
    void aDeletedKeyRemembersTheToken() {
        put(FIRST, HIGH);
        delete(SECOND, null);

        assertThat(put(new Version(1, 3), LOW)).isEqualTo(new RegisterResult.Fenced(HIGH));
    }

    @Test
    void aWriteWhoseConditionFailsLeavesItsToken() {
        put(FIRST, LOW);

        assertThat(
                        judge(
                                new RegisterOperation.Write(
                                        SECOND, Condition.Absent.ABSENT, CONTENT, HIGH)))
                .isEqualTo(new RegisterResult.ConditionFailed(FIRST));
        assertThat(state.version()).isEqualTo(FIRST);
        assertThat(state.fence()).isEqualTo(HIGH);
    }

    @Test
    void aWriteThatHasTakenEffectIsNotRejectedAfterwards() {
        put(FIRST, LOW);
        judge(new RegisterOperation.Read(HIGH));

        assertThat(put(FIRST, LOW)).isEqualTo(new RegisterResult.Written(FIRST));
        assertThat(state.fence()).isEqualTo(HIGH);
    }
}

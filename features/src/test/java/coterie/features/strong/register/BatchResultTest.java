package coterie.features.strong.register;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.register.Ballot;
import coterie.cluster.register.Condition;
import coterie.cluster.register.FencingToken;
import coterie.cluster.register.RegisterOperation;
import coterie.cluster.register.RegisterResult;
import coterie.cluster.register.RegisterState;
import coterie.cluster.register.Version;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests how a register handles requests with fencing tokens. */
class BatchResultTest {

    private static final Ballot BALLOT = new Ballot(1, 1, 1);
    private static final Content CONTENT = new Content("text/plain", new byte[] {1});
    private static final FencingToken LOW_TOKEN = new FencingToken("lock", 4);
    private static final FencingToken HIGH_TOKEN = new FencingToken("lock", 5);
    private static final Version FIRST_VERSION = new Version(1, 1);
    private static final Version SECOND_VERSION = new Version(1, 2);

    private RegisterState state = RegisterState.absent(Ballot.NONE);

    private RegisterResult apply(RegisterOperation operation) {
        BatchResult result =
                BatchResult.of(
                        List.of(new Proposal(operation, _ -> {})),
                        state,
                        BALLOT,
                        () -> Value.NO_TIME);
        state = result.newState();
        return result.outcomes().getFirst();
    }

    private RegisterResult put(Version version, @Nullable FencingToken fencingToken) {
        return apply(
                new RegisterOperation.Write(
                        version, Condition.Always.ALWAYS, CONTENT, fencingToken));
    }

    private RegisterResult delete(Version version, @Nullable FencingToken fencingToken) {
        return apply(
                new RegisterOperation.Write(
                        version, Condition.Always.ALWAYS, Tombstone.TOMBSTONE, fencingToken));
    }

    @Test
    void requestWithLowerTokenIsRejected() {
        assertThat(put(FIRST_VERSION, HIGH_TOKEN))
                .isEqualTo(new RegisterResult.Written(FIRST_VERSION));
        RegisterState before = state;

        assertThat(put(SECOND_VERSION, LOW_TOKEN)).isEqualTo(new RegisterResult.Fenced(HIGH_TOKEN));
        assertThat(delete(SECOND_VERSION, LOW_TOKEN))
                .isEqualTo(new RegisterResult.Fenced(HIGH_TOKEN));
        assertThat(apply(new RegisterOperation.Read(LOW_TOKEN)))
                .isEqualTo(new RegisterResult.Fenced(HIGH_TOKEN));
        assertThat(state).isSameAs(before);
    }

    @Test
    void requestWithEqualOrHigherTokenIsAccepted() {
        put(FIRST_VERSION, LOW_TOKEN);

        assertThat(put(SECOND_VERSION, LOW_TOKEN))
                .isEqualTo(new RegisterResult.Written(SECOND_VERSION));
        assertThat(apply(new RegisterOperation.Read(HIGH_TOKEN)))
                .isInstanceOf(RegisterResult.Found.class);
        assertThat(put(new Version(1, 3), LOW_TOKEN))
                .isEqualTo(new RegisterResult.Fenced(HIGH_TOKEN));
    }

    @Test
    void requestWithoutTokenIsAcceptedAndKeepsTheRecordedToken() {
        put(FIRST_VERSION, HIGH_TOKEN);

        assertThat(put(SECOND_VERSION, null)).isEqualTo(new RegisterResult.Written(SECOND_VERSION));
        assertThat(apply(new RegisterOperation.Read(null)))
                .isEqualTo(new RegisterResult.Found(state));
        assertThat(state.fencingToken()).isEqualTo(HIGH_TOKEN);
    }

    @Test
    void tokenOfADifferentLockIsRejected() {
        put(FIRST_VERSION, LOW_TOKEN);

        assertThat(put(SECOND_VERSION, new FencingToken("other", 9)))
                .isEqualTo(new RegisterResult.Fenced(LOW_TOKEN));
        assertThat(state.fencingToken()).isEqualTo(LOW_TOKEN);
    }

    @Test
    void deletedKeyKeepsItsToken() {
        put(FIRST_VERSION, HIGH_TOKEN);
        delete(SECOND_VERSION, null);

        assertThat(put(new Version(1, 3), LOW_TOKEN))
                .isEqualTo(new RegisterResult.Fenced(HIGH_TOKEN));
    }

    @Test
    void writeWithFailedConditionStillRecordsItsToken() {
        put(FIRST_VERSION, LOW_TOKEN);

        assertThat(
                        apply(
                                new RegisterOperation.Write(
                                        SECOND_VERSION,
                                        Condition.Absent.ABSENT,
                                        CONTENT,
                                        HIGH_TOKEN)))
                .isEqualTo(new RegisterResult.ConditionFailed(FIRST_VERSION));
        assertThat(state.version()).isEqualTo(FIRST_VERSION);
        assertThat(state.fencingToken()).isEqualTo(HIGH_TOKEN);
    }

    @Test
    void retryOfAppliedWriteSucceedsDespiteAHigherToken() {
        put(FIRST_VERSION, LOW_TOKEN);
        apply(new RegisterOperation.Read(HIGH_TOKEN));

        assertThat(put(FIRST_VERSION, LOW_TOKEN))
                .isEqualTo(new RegisterResult.Written(FIRST_VERSION));
        assertThat(state.fencingToken()).isEqualTo(HIGH_TOKEN);
    }
}

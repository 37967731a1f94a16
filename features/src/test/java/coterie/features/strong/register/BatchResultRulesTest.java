package coterie.features.strong.register;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.register.Ballot;
import coterie.cluster.register.Condition;
import coterie.cluster.register.Count;
import coterie.cluster.register.FencingToken;
import coterie.cluster.register.Increment;
import coterie.cluster.register.Intent;
import coterie.cluster.register.RegisterOperation;
import coterie.cluster.register.RegisterOperation.Idempotency;
import coterie.cluster.register.RegisterOperation.PlaceIntent;
import coterie.cluster.register.RegisterOperation.Read;
import coterie.cluster.register.RegisterOperation.Resolve;
import coterie.cluster.register.RegisterOperation.Rewrite;
import coterie.cluster.register.RegisterOperation.Write;
import coterie.cluster.register.RegisterResult;
import coterie.cluster.register.RegisterResult.CheckArchive;
import coterie.cluster.register.RegisterResult.ConditionFailed;
import coterie.cluster.register.RegisterResult.Found;
import coterie.cluster.register.RegisterResult.NotIncremented;
import coterie.cluster.register.RegisterResult.Written;
import coterie.cluster.register.RegisterState;
import coterie.cluster.register.RequestId;
import coterie.cluster.register.Version;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Applies one proposal at a time to a register, and checks its result. */
class BatchResultRulesTest {

    private static final Condition ALWAYS = Condition.Always.ALWAYS;
    private static final Content ONE = new Content("text/plain", new byte[] {'1'});
    private static final Increment UP_TO_TWO = new Increment(1, 0, 2);
    private static final Count TWO = new Count(2, Value.NEVER);
    private static final Version ATTEMPT = new Version(2, 1);
    private static final Version OTHER_ATTEMPT = new Version(2, 2);

    private RegisterState state = RegisterState.absent(Ballot.NONE);
    private long clusterMillis = 1;
    private long rounds;

    private BatchResult evaluate(Proposal proposal) {
        return BatchResult.of(
                List.of(proposal), state, new Ballot(1, ++rounds, 1), () -> clusterMillis);
    }

    private RegisterResult apply(Proposal proposal) {
        BatchResult result = evaluate(proposal);
        state = result.newState();
        return result.outcomes().getFirst();
    }

    private RegisterResult apply(RegisterOperation operation) {
        return apply(proposal(operation));
    }

    private static Proposal proposal(RegisterOperation operation) {
        return new Proposal(operation, _ -> {});
    }

    private static Proposal sent(RegisterOperation operation) {
        Proposal proposal = proposal(operation);
        proposal.markSent(new Ballot(1, 1, 1));
        return proposal;
    }

    private static Version version(long number) {
        return new Version(1, number);
    }

    private static Write write(long number, Value value) {
        return new Write(version(number), ALWAYS, value, null);
    }

    private static Write increment(long number, Increment increment) {
        return new Write(version(number), ALWAYS, Increment.ZERO, null, null, increment);
    }

    private Write withId(long number, Ballot checkedUpTo) {
        Idempotency id = new Idempotency(new RequestId(number, 0, 0), checkedUpTo);
        return new Write(version(rounds), ALWAYS, ONE, null, id);
    }

    private static PlaceIntent intent(
            Version attempt, Condition condition, @Nullable Increment increment) {
        return new PlaceIntent(new Intent("t", attempt, ONE), condition, null, increment);
    }

    @Test
    void deleteNeedsAValueAndLeavesNoVersionForConditions() {
        Condition present = Condition.Unchanged.ANY;
        assertThat(apply(write(1, Tombstone.TOMBSTONE))).isEqualTo(new Written(null));
        assertThat(apply(write(2, ONE))).isEqualTo(new Written(version(2)));
        assertThat(apply(write(3, Tombstone.TOMBSTONE))).isEqualTo(new Written(version(3)));

        assertThat(apply(new Write(version(4), present, ONE, null)))
                .isEqualTo(new ConditionFailed(null));
    }

    @Test
    void incrementBeyondItsBoundsReportsTheCurrentCount() {
        Increment tooLarge = new Increment(9, 0, 2);
        assertThat(apply(increment(1, tooLarge))).isEqualTo(new NotIncremented(Count.MISSING));
        apply(write(2, ONE));

        assertThat(apply(increment(3, tooLarge)))
                .isEqualTo(new NotIncremented(new Count(1, Value.NEVER)));
    }

    @Test
    void intentHoldsTheKeyUntilItsOwnAttemptIsResolved() {
        assertThat(apply(intent(ATTEMPT, Condition.Unchanged.ANY, null)))
                .isEqualTo(new ConditionFailed(null));
        assertThat(apply(intent(ATTEMPT, ALWAYS, null))).isEqualTo(new Written(ATTEMPT));
        Found held = new Found(state.withoutValues());

        assertThat(apply(intent(ATTEMPT, ALWAYS, null))).isEqualTo(new Written(ATTEMPT));
        assertThat(apply(intent(OTHER_ATTEMPT, ALWAYS, null))).isEqualTo(held);
        apply(new Resolve(OTHER_ATTEMPT, true));
        assertThat(apply(write(1, ONE))).isEqualTo(held);
        apply(new Resolve(ATTEMPT, true));

        assertThat(state.content()).isEqualTo(ONE);
    }

    @Test
    void intentOfAnIncrementHoldsTheSum() {
        apply(write(1, ONE));
        assertThat(apply(intent(ATTEMPT, ALWAYS, UP_TO_TWO))).isEqualTo(new Written(ATTEMPT, TWO));
        apply(new Resolve(ATTEMPT, true));

        assertThat(apply(intent(OTHER_ATTEMPT, ALWAYS, UP_TO_TWO)))
                .isEqualTo(new NotIncremented(TWO));
    }

    @Test
    void higherFencingTokenWaitsForAnIntentButASentWriteLearnsItsResult() {
        FencingToken token = new FencingToken("lock", 5);
        apply(write(1, ONE));
        apply(intent(ATTEMPT, ALWAYS, null));

        assertThat(apply(new Read(null))).isEqualTo(new Found(state));
        assertThat(apply(new Read(token))).isEqualTo(new Found(state.withoutValues()));
        assertThat(apply(sent(new Write(version(1), ALWAYS, ONE, token))))
                .isEqualTo(new Written(version(1)));
        assertThat(state.fencingToken()).isNull();
    }

    @Test
    void expiringValueNeedsClusterTimeExceptForMaintenance() {
        apply(write(1, ONE));
        clusterMillis = Value.NO_TIME;
        assertThat(apply(write(2, ONE.expiringAt(9)))).isInstanceOf(Written.class);

        assertThat(apply(new Read(null))).isInstanceOf(RegisterResult.NoClusterTime.class);
        assertThat(apply(new Rewrite(receipts -> receipts))).isInstanceOf(Written.class);
        assertThat(apply(new Resolve(ATTEMPT, false))).isInstanceOf(Written.class);
    }

    @Test
    void sentWriteIsUnknownOnlyOnceItsTraceMayHaveBeenEvicted() {
        assertThat(apply(sent(write(1, ONE)))).isEqualTo(new Written(version(1)));

        state = RegisterState.absent(new Ballot(1, 1, 1));

        assertThat(apply(sent(write(1, ONE)))).isEqualTo(RegisterResult.Unknown.UNKNOWN);
    }

    @Test
    void requestIdReturnsItsFirstResult() {
        RegisterResult first = apply(withId(1, Ballot.NONE));

        assertThat(apply(withId(1, Ballot.NONE))).isEqualTo(first);
    }

    @Test
    void writeThatHasCheckedTheArchiveProceedsUntilTheReceiptsAreFull() {
        Ballot checked = new Ballot(1, 1, 1);
        long id = 0;
        while (!state.receipts().isFull()) {
            assertThat(apply(withId(id++, checked))).isInstanceOf(Written.class);
        }

        assertThat(apply(withId(id, checked))).isInstanceOf(CheckArchive.class);
    }

    @Test
    void voteIsSkippedOnlyIfNothingChangesOrWasSent() {
        Proposal read = proposal(new Read(null));
        Proposal rewrite = proposal(new Rewrite(receipts -> receipts));
        Proposal resent = sent(new Write(version(1), Condition.Unchanged.ANY, ONE, null));

        assertThat(List.of(read, rewrite, resent))
                .filteredOn(proposal -> evaluate(proposal).changesNothing(List.of(proposal)))
                .containsExactly(read);
    }

    @Test
    void writeReplacesAnOmittedValueButMaintenanceNeedsIt() {
        apply(write(1, ONE));
        state = state.withoutValues();

        assertThat(evaluate(proposal(write(2, ONE))).lacksValue()).isFalse();
        assertThat(evaluate(proposal(new Rewrite(receipts -> receipts))).lacksValue()).isTrue();
    }
}

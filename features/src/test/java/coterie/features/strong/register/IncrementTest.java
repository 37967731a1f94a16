package coterie.features.strong.register;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.register.Ballot;
import coterie.cluster.register.Condition;
import coterie.cluster.register.Count;
import coterie.cluster.register.Increment;
import coterie.cluster.register.RegisterOperation;
import coterie.cluster.register.RegisterResult;
import coterie.cluster.register.RegisterState;
import coterie.cluster.register.Version;
import coterie.storage.version.Content;
import coterie.storage.version.Value;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How a register applies increments. */
class IncrementTest {

    private static final Increment ONE = new Increment(1, Long.MIN_VALUE, Long.MAX_VALUE);

    private static Content text(Object value, long expiresAtMillis) {
        return new Content("text/plain", value.toString().getBytes(UTF_8), expiresAtMillis);
    }

    private static Proposal increment(long number, long expiresAtMillis) {
        return new Proposal(
                new RegisterOperation.Write(
                        new Version(1, number),
                        Condition.Always.ALWAYS,
                        Increment.ZERO.expiringAt(expiresAtMillis),
                        null,
                        null,
                        ONE),
                _ -> {});
    }

    private static BatchResult round(long round, RegisterState state, long now, Proposal... batch) {
        return BatchResult.of(List.of(batch), state, new Ballot(1, round, 1), () -> now);
    }

    private static Count lastCount(BatchResult result) {
        return ((RegisterResult.Written) result.outcomes().getLast()).count();
    }

    @Test
    void limitsAreInclusive() {
        Content five = text(5, 77);
        assertThat(new Increment(2, 7, 7).apply(Increment.ZERO, five)).isEqualTo(text(7, 77));
        assertThat(new Increment(2, 0, 6).apply(Increment.ZERO, five)).isNull();
        assertThat(new Increment(-6, 0, 6).apply(Increment.ZERO, five)).isNull();
    }

    @Test
    void sumNeverWrapsAround() {
        Increment minusOne = new Increment(-1, Long.MIN_VALUE, Long.MAX_VALUE);
        assertThat(ONE.apply(Increment.ZERO, text(Long.MAX_VALUE, 1))).isNull();
        assertThat(minusOne.apply(Increment.ZERO, text(Long.MIN_VALUE, 1))).isNull();
        assertThat(minusOne.apply(Increment.ZERO, text(Long.MIN_VALUE + 1, 1)))
                .isEqualTo(text(Long.MIN_VALUE, 1));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", "1.0", "1e3", "+1", "007", "\"1\"", "1 2", "٣", "9223372036854775808"})
    void otherValuesAreNoIntegers(String value) {
        assertThat(Count.of(text(value, 1))).isNull();
    }

    @Test
    void expiryAppliesOnlyToANewOrExpiredKey() {
        BatchResult created = round(1, RegisterState.absent(Ballot.NONE), 0, increment(1, 60));
        BatchResult kept = round(2, created.newState(), 59, increment(2, 119));
        BatchResult renewed = round(3, kept.newState(), 60, increment(3, 120));

        assertThat(lastCount(created)).isEqualTo(new Count(1, 60));
        assertThat(lastCount(kept)).isEqualTo(new Count(2, 60));
        assertThat(lastCount(renewed)).isEqualTo(new Count(1, 120));
    }

    @Test
    void incrementNeedsAnOmittedValueEvenIfTheRoundReplacesIt() {
        RegisterState cached =
                round(1, RegisterState.absent(Ballot.NONE), 0, increment(1, Value.NEVER))
                        .newState()
                        .withoutValues();
        Proposal put =
                new Proposal(
                        new RegisterOperation.Write(
                                new Version(1, 3),
                                Condition.Always.ALWAYS,
                                text(9, Value.NEVER),
                                null),
                        _ -> {});

        assertThat(round(2, cached, 0, increment(2, Value.NEVER), put).lacksValue()).isTrue();
        assertThat(round(2, cached, 0, put, increment(2, Value.NEVER)).lacksValue()).isFalse();
    }

    @Test
    void incrementReportsTheResultOfTheRoundThatTookEffect() {
        RegisterState absent = RegisterState.absent(Ballot.NONE);
        Proposal own = increment(1, Value.NEVER);
        RegisterState first = round(1, absent, 0, own).newState();
        RegisterState second = round(2, absent, 0, increment(7, Value.NEVER), own).newState();

        assertThat(lastCount(round(3, first, 0, increment(8, Value.NEVER), own)).value())
                .isEqualTo(1);
        assertThat(lastCount(round(3, second, 0, increment(8, Value.NEVER), own)).value())
                .isEqualTo(2);
    }
}

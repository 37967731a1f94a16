package coterie.replication.strong.lock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Contenders for one lock, whose clocks and messages do what they like. */
class LockPropertyTest {

    @Test
    void noTwoBelieveToHoldTheLockAndTokensOnlyGrow() {
        int[] taken = {0};
        int[] tookOver = {0};
        Property.forAll(
                400,
                Gen.longs(),
                seed -> {
                    Contention contention = new Contention(seed, null);
                    contention.run();
                    taken[0] += contention.taken();
                    tookOver[0] += contention.takenOver();
                });
        assertThat(taken[0]).isGreaterThan(4_000);
        assertThat(tookOver[0]).isGreaterThan(1_000);
    }

    @ParameterizedTest
    @EnumSource(LockFault.class)
    void everyMistakeIsFound(LockFault fault) {
        assertThatThrownBy(() ->
                        LongStream.range(0, 5_000)
                                .forEach(seed -> new Contention(seed, fault).run()))
                .isInstanceOf(AssertionError.class);
    }
}

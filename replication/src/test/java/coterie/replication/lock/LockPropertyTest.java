package coterie.replication.lock;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import org.junit.jupiter.api.Test;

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
                    Contention contention = new Contention(seed);
                    contention.run();
                    taken[0] += contention.taken();
                    tookOver[0] += contention.takenOver();
                });
        assertThat(taken[0]).isGreaterThan(4_000);
        assertThat(tookOver[0]).isGreaterThan(1_000);
    }
}

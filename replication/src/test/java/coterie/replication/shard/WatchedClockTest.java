package coterie.replication.shard;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class WatchedClockTest {
    private static final long MINUTE_MILLIS = 60_000;

    private long nanos = -7;
    private long wallMillis = 1_000_000_000;
    private final WatchedClock clock = new WatchedClock(() -> nanos, () -> wallMillis);

    private void pass(long millis) {
        nanos += millis * 1_000_000;
        wallMillis += millis;
    }

    @Test
    void itIsSteadySinceItWasFirstWatched() {
        pass(MINUTE_MILLIS);

        assertThat(clock.steadyMillis()).isEqualTo(MINUTE_MILLIS);
    }

    @Test
    void aJumpAheadEndsThat() {
        pass(MINUTE_MILLIS);
        wallMillis += WatchedClock.TOLERANCE_MILLIS + 1;

        assertThat(clock.steadyMillis()).isZero();
        pass(MINUTE_MILLIS);
        assertThat(clock.steadyMillis()).isEqualTo(MINUTE_MILLIS);
    }

    @Test
    void smallJumpsAddUp() {
        pass(MINUTE_MILLIS);
        wallMillis += WatchedClock.TOLERANCE_MILLIS;
        assertThat(clock.steadyMillis()).isEqualTo(MINUTE_MILLIS);

        wallMillis += 1;

        assertThat(clock.steadyMillis()).isZero();
    }

    /** What is stamped while it is behind looks too old once it is right again. */
    @Test
    void aJumpBackDoesNoHarmUntilItIsUndone() {
        pass(MINUTE_MILLIS);
        wallMillis -= 60 * MINUTE_MILLIS;
        assertThat(clock.wallMillis()).isEqualTo(wallMillis);

        wallMillis += 60 * MINUTE_MILLIS;

        assertThat(clock.steadyMillis()).isZero();
    }
}

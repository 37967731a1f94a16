package coterie.replication.shard;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class JumpDetectingClockTest {
    private static final long MINUTE_MILLIS = 60_000;

    private long nanos = -7;
    private long wallMillis = 1_000_000_000;
    private final JumpDetectingClock clock = new JumpDetectingClock(() -> nanos, () -> wallMillis);

    private void advanceMillis(long millis) {
        nanos += millis * 1_000_000;
        wallMillis += millis;
    }

    @Test
    void timeSinceLastJumpCountsFromCreation() {
        advanceMillis(MINUTE_MILLIS);

        assertThat(clock.millisSinceLastJump()).isEqualTo(MINUTE_MILLIS);
    }

    @Test
    void forwardJumpIsDetected() {
        advanceMillis(MINUTE_MILLIS);
        wallMillis += JumpDetectingClock.TOLERANCE_MILLIS + 1;

        assertThat(clock.millisSinceLastJump()).isZero();
        advanceMillis(MINUTE_MILLIS);
        assertThat(clock.millisSinceLastJump()).isEqualTo(MINUTE_MILLIS);
    }

    @Test
    void smallJumpsAddUp() {
        advanceMillis(MINUTE_MILLIS);
        wallMillis += JumpDetectingClock.TOLERANCE_MILLIS;
        assertThat(clock.millisSinceLastJump()).isEqualTo(MINUTE_MILLIS);

        wallMillis += 1;

        assertThat(clock.millisSinceLastJump()).isZero();
    }

    /** Timestamps taken while the clock is behind look too old after it is corrected. */
    @Test
    void correctingABackwardJumpCountsAsAForwardJump() {
        advanceMillis(MINUTE_MILLIS);
        wallMillis -= 60 * MINUTE_MILLIS;
        assertThat(clock.wallMillis()).isEqualTo(wallMillis);

        wallMillis += 60 * MINUTE_MILLIS;

        assertThat(clock.millisSinceLastJump()).isZero();
    }
}

package coterie.cluster.environment;

import static coterie.cluster.environment.RetentionClock.RETENTION_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.property.Property;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

class RetentionClockTest {
    private static final long MINUTE_MILLIS = 60_000;

    private long monotonicMillis = -7;
    private long wallMillis = 1_000_000_000;
    private final RetentionClock clock = newClock();

    private RetentionClock newClock() {
        return new RetentionClock(() -> monotonicMillis * 1_000_000, () -> wallMillis);
    }

    private void advanceMillis(long millis) {
        monotonicMillis += millis;
        wallMillis += millis;
    }

    @Test
    void timestampOfAnEarlierProcessIsKeptForTheRetentionAfterTheStart() {
        advanceMillis(RETENTION_MILLIS - 1);
        assertThat(clock.hasRetentionPassed(0)).isFalse();

        advanceMillis(1);
        assertThat(clock.hasRetentionPassed(0)).isTrue();
    }

    @Test
    void clockThatKeepsGainingDoesNotExtendTheRetention() {
        long timestamp = clock.wallMillis();
        for (long millis = 0; millis <= RETENTION_MILLIS; millis += MINUTE_MILLIS) {
            assertThat(clock.hasRetentionPassed(timestamp)).isFalse();
            advanceMillis(MINUTE_MILLIS);
            wallMillis += 2_000;
        }

        assertThat(clock.hasRetentionPassed(timestamp)).isTrue();
    }

    @Test
    void noStepsOfTheClockShortenTheRetention() {
        Property.forAll(
                200, RandomGenerator::nextLong, seed -> stepAtRandom(new SplittableRandom(seed)));
    }

    private void stepAtRandom(SplittableRandom random) {
        RetentionClock stepped = newClock();
        Map<Long, Long> takenAtByTimestamp = new TreeMap<>();
        for (int step = 0; step < 100; step++) {
            advanceMillis(random.nextLong(random.nextBoolean() ? 1_000 : 2 * MINUTE_MILLIS));
            if (random.nextInt(4) == 0) {
                long range = random.nextBoolean() ? 1_000 : 2 * RETENTION_MILLIS;
                wallMillis += random.nextLong(-range, range);
            }
            takenAtByTimestamp.put(stepped.wallMillis(), monotonicMillis);
            takenAtByTimestamp.forEach((timestamp, takenAt) -> {
                if (stepped.hasRetentionPassed(timestamp)) {
                    assertThat(monotonicMillis - takenAt).isGreaterThanOrEqualTo(RETENTION_MILLIS);
                }
            });
        }
    }
}

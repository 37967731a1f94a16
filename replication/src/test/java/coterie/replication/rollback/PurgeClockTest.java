package coterie.replication.rollback;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class PurgeClockTest {

    private static final long YEAR = 365 * 86_400_000L;
    private static final long START = 50 * YEAR;

    private record Moment(long wallMillis, long purgeMillis) {}

    @Test
    void conversionsBracketTheTrueTimeWhateverTheWallClockDid() {
        Property.forAll(
                200,
                Gen.longs(),
                seed -> {
                    SplittableRandom random = new SplittableRandom(seed);
                    PurgeClock clock = PurgeClock.NONE.withReading(START, START, 0);
                    List<Moment> moments = new ArrayList<>();
                    long offset = 0;
                    for (long now = START; now < START + 1_000_000; now += 10_000) {
                        moments.add(new Moment(now + 3_000 - offset, now + 3_000));
                        if (random.nextInt(3) == 0) {
                            long limit = random.nextBoolean() ? 100_000 : YEAR;
                            offset = random.nextLong(-limit, limit);
                        }
                        moments.add(new Moment(now + 7_000 - offset, now + 7_000));
                        clock = clock.withReading(now + 10_000 - offset, now + 10_000, 10_000);
                    }

                    assertThat(clock.periods()).hasSizeLessThanOrEqualTo(PurgeClock.MAX_PERIODS);
                    for (Moment moment : moments) {
                        assertThat(moment.purgeMillis)
                                .isBetween(
                                        clock.earliestAt(moment.wallMillis),
                                        clock.latestAt(moment.wallMillis));
                    }
                });
    }

    @Test
    void jumpsLeaveEarlierAndLaterTimesExact() {
        PurgeClock clock =
                PurgeClock.NONE
                        .withReading(START, START, 0)
                        .withReading(START + 60_000, START + 60_000, 60_000)
                        .withReading(START + 60_000, START + YEAR, 0)
                        .withReading(START + 120_000, START + YEAR + 60_000, 60_000);

        assertThat(clock.periods()).hasSize(2);
        assertThat(clock.latestAt(START + 30_000)).isEqualTo(START + 30_000);
        assertThat(clock.earliestAt(START + 90_000)).isEqualTo(START + YEAR + 30_000);
        assertThat(clock.latestAt(START - 5)).as("before all readings").isEqualTo(START - 5);
        assertThat(clock.earliestAt(START + 130_000)).as("after").isEqualTo(START + YEAR + 70_000);
    }

    @Test
    void historyKeepsItsPurges() throws MalformedException {
        PurgeClock clock = PurgeClock.NONE.withReading(5, 7, 1).withReading(9_000, 8, 1);
        PurgeHistory purges = new PurgeHistory(clock, 3, true, new PurgeHistory.Acceptance(1, 2));
        Output out = new Output();

        purges.encode(out);

        assertThat(PurgeHistory.decode(new Input(out.toBytes()))).isEqualTo(purges);
    }
}

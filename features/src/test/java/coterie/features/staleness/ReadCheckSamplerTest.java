package coterie.features.staleness;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import coterie.cluster.status.Freshness;
import coterie.cluster.status.ReadCheckCount;
import coterie.cluster.status.ReadCheckReport;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Feeds a shard's log with reads in virtual time, with the default share of 1%. */
class ReadCheckSamplerTest {

    private static final long SECOND_NANOS = 1_000_000_000L;
    private static final ReadCheckCount.Setting SETTING =
            new ReadCheckCount.Setting("b", 3, 2, 2, false);

    private final SplittableRandom random = new SplittableRandom(1);
    private long nanos;
    private ReadCheckLog log = new ReadCheckLog(() -> nanos);

    private void read(int seconds, int perSecond, Freshness freshness) {
        for (int i = 0; i < seconds * perSecond; i++) {
            int percent = log.nextPercent("b", 1);
            if (random.nextInt(100) < percent) {
                log.add(SETTING, freshness, percent);
            }
            nanos += SECOND_NANOS / perSecond;
        }
    }

    private ReadCheckCount count() {
        return log.counts().getFirst();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 5, 50, 1_000})
    void oneReadASecondOrMoreShows99PercentWithinTheWindow(int perSecond) {
        read(14 * 60, perSecond, Freshness.FRESH);

        assertThat(count().upperBound()).isLessThanOrEqualTo(0.01);
        assertThat(count().readsToDecide(0.01)).isZero();
    }

    @Test
    void heavyTrafficIsCheckedAtLittleMoreThanTheConfiguredShare() {
        read(60, 10_000, Freshness.FRESH);

        assertThat(count().checked()).isCloseTo(6_000, withinPercentage(6));
    }

    @Test
    void theEstimateIsUnbiasedAndItsBoundHoldsWhenOnlyABurstIsStale() {
        double truth = 2_000.0 / 2_800;
        double sum = 0;
        int below = 0;
        for (int round = 0; round < 400; round++) {
            log = new ReadCheckLog(() -> nanos);
            read(400, 1, Freshness.FRESH);
            read(4, 500, Freshness.stale(1));
            read(400, 1, Freshness.FRESH);
            sum += count().weights().stale() / 2_800;
            below += count().upperBound() < truth ? 1 : 0;
        }

        assertThat(sum / 400).isCloseTo(truth, withinPercentage(3));
        assertThat(below).as("of 400 bounds with a confidence of 97.5%").isLessThanOrEqualTo(10);
    }

    @Test
    void anyNumberOfBucketsCostsALimitedNumberOfExtraChecks() {
        int extraPercent =
                IntStream.range(0, 100_000).map(i -> log.nextPercent("b" + i, 1) - 1).sum();

        assertThat(extraPercent).isEqualTo(99 * ReadCheckSampler.MAX_EXTRA_CHECKS);
        nanos += 60 * SECOND_NANOS;
        assertThat(log.nextPercent("new", 1)).isEqualTo(100);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 3})
    void theNamedNumberOfFurtherReadsIsJustEnough(int stale) {
        ReadCheckCount count = ReadCheckCount.of(SETTING, Freshness.FRESH, 100);
        for (int i = 0; i < 200; i++) {
            count =
                    count.plus(
                            ReadCheckCount.of(
                                    SETTING,
                                    i < stale ? Freshness.stale(1) : Freshness.FRESH,
                                    100));
        }

        for (long left = count.readsToDecide(0.01); left > 0; left--) {
            assertThat(count.upperBound()).isGreaterThan(0.01);
            count = count.plus(ReadCheckCount.of(SETTING, Freshness.FRESH, 100));
        }

        assertThat(count.upperBound()).isLessThanOrEqualTo(0.01);
    }

    @Test
    void tooManyWeakenedBucketsPutAllInDoubtUntilTheWindowHasPassed() {
        log.add(SETTING, Freshness.of(Freshness.Doubt.WEAKER_WRITE), 100);
        IntStream.range(0, 1_000).forEach(i -> log.onWeakenedWrite("w" + i));

        ReadCheckReport report = new ReadCheckReport(1, log.counts(), log.weakened());

        assertThat(report.weakened()).hasSize(ReadCheckLog.MAX_WEAKENED + 1);
        assertThat(ReadCheckReport.combine(List.of(report)).getFirst().unknown()).isOne();
        nanos += ReadCheckLog.WINDOW_MINUTES * 60 * SECOND_NANOS;
        assertThat(log.weakened()).isEmpty();
    }
}

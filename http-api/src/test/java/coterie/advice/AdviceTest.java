package coterie.advice;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AdviceTest {

    /**
     * The coordinator stores the write in 1 ms, and the other replicas' acknowledgements arrive
     * after 3 and 21 ms. The one-way latency is 1 ms, so they have the write after 2 and 20 ms.
     */
    private static WriteSample sample(int w, int fresh) {
        return new WriteSample(
                3, w, List.of(1_000L, 3_000L, 21_000L), List.of(100L, 2_000L, 2_000L), fresh);
    }

    private static Advice advice(
            long afterMillis, double freshPercent, double readsPercent, int samples) {
        return Advice.of(
                new Advice.Goal(3, afterMillis, freshPercent, readsPercent),
                Collections.nCopies(samples, sample(1, 1)),
                List.of(new FaultTolerance(3, 2, 2)));
    }

    private static Advice.Setting setting(Advice advice, int r, int w) {
        return advice.settings().stream()
                .filter(candidate -> candidate.r() == r && candidate.w() == w)
                .findFirst()
                .orElseThrow();
    }

    @ParameterizedTest
    @CsvSource({
        "0, 1, 1, 33.3",
        "17, 1, 1, 33.3",
        "18, 1, 1, 0",
        "0, 2, 1, 0",
        "15, 1, 2, 33.3",
        "16, 1, 2, 0"
    })
    void readIsStaleWhileAllQueriedReplicasLackTheWrite(
            long afterMillis, int r, int w, double percent) {
        assertThat(setting(advice(afterMillis, 99, 50, 200), r, w).stalePercent())
                .isCloseTo(percent, within(percent / 10));
    }

    @Test
    void aRequestTakesAsLongAsTheLastReplicaThatItWaitsFor() {
        Advice advice = advice(0, 99, 50, 200);

        assertThat(advice.settings())
                .extracting(Advice.Setting::writeP99Millis)
                .startsWith(1.0, 3.0, 21.0);
        assertThat(setting(advice, 1, 1).readP99Millis()).isEqualTo(0.1);
        assertThat(setting(advice, 2, 1).readP99Millis()).isEqualTo(2.0);
    }

    @ParameterizedTest
    @CsvSource({
        "0, 60, 50, 1, 1",
        "0, 99, 50, 2, 1",
        "18, 99, 50, 1, 1",
        "18, 99.5, 50, 1, 1",
        // 200 samples cannot show that more than 99.5% of reads are fresh.
        "18, 99.6, 50, 3, 1",
        "0, 100, 99, 1, 3"
    })
    void cheapestSettingIsFreshEnoughAndFastestForTheWorkload(
            long afterMillis, double fresh, double reads, int r, int w) {
        Advice advice = advice(afterMillis, fresh, reads, 200);

        assertThat(advice.cheapest()).isEqualTo(setting(advice, r, w));
    }

    @ParameterizedTest
    @CsvSource({
        "0, 60, 50, 1",
        "0, 99, 50, 2",
        "18, 99, 50, 1",
        "18, 99.6, 50, 2",
        "0, 100, 99, 2"
    })
    void recommendedSettingIsFreshEnoughAndAsTolerantAsTheDefault(
            long afterMillis, double fresh, double reads, int r) {
        Advice advice = advice(afterMillis, fresh, reads, 200);

        assertThat(advice.recommended()).isEqualTo(setting(advice, r, 2));
    }

    @Test
    void cheapestSettingWithLowerFaultToleranceHasWarning() {
        String prefix = "it tolerates fewer failures than the current N=3 R=2 W=2: ";

        assertThat(advice(0, 99, 50, 200).warning())
                .isEqualTo(prefix + "an acknowledged write can be lost with 1 disk");
        assertThat(advice(0, 100, 99, 200).warning())
                .isEqualTo(prefix + "writes can fail with 1 replica down");
        assertThat(advice(18, 99.6, 50, 200).warning())
                .startsWith(prefix + "reads can fail with 1 replica down, and an acknowledged");
    }

    @Test
    void aSettingIsComparedWithEverySettingInUse() {
        FaultTolerance majority = new FaultTolerance(3, 2, 2);

        assertThat(majority.warning(List.of(majority))).isNull();
        assertThat(majority.warning(List.of(majority, new FaultTolerance(3, 1, 2))))
                .endsWith("N=3 R=1 W=2: reads can fail with 2 replicas down");
        assertThat(majority.warning(List.of(new FaultTolerance(5, 3, 3))))
                .contains("N=5", "reads", "writes", "2 disks");
    }

    @Test
    void tooFewSamplesGiveNoAdvice() {
        assertThat(advice(0, 99, 50, Advice.MIN_SAMPLES).cheapest()).isNotNull();
        assertThat(advice(0, 99, 50, Advice.MIN_SAMPLES - 1).cheapest()).isNull();
    }

    @Test
    void observedStalenessIsReportedOnlyForSampledW() {
        Advice advice = advice(50, 99, 50, 200);

        assertThat(setting(advice, 1, 1).check())
                .extracting(Advice.StalenessComparison::sampledPercent)
                .isEqualTo(66.67);
        assertThat(setting(advice, 2, 1).check())
                .extracting(Advice.StalenessComparison::sampledPercent)
                .isEqualTo(33.33);
        assertThat(setting(advice, 3, 1).check())
                .extracting(Advice.StalenessComparison::sampledPercent)
                .isEqualTo(0.0);
        assertThat(setting(advice, 1, 2).check()).isNull();
    }

    @Test
    void moreReplicasAndMoreTimeNeverMakeReadsStalerForAnyN() {
        Property.forAll(
                20,
                Gen.longs(),
                seed -> {
                    SplittableRandom random = new SplittableRandom(seed);
                    Supplier<List<Long>> times =
                            () -> random.longs(random.nextInt(2, 4), 1, 20_000).boxed().toList();
                    List<WriteSample> samples =
                            Stream.generate(() ->
                                            new WriteSample(3, 1, times.get(), times.get(), 1))
                                    .limit(100)
                                    .toList();
                    int n = random.nextInt(1, 6);
                    Advice immediate = Advice.of(new Advice.Goal(n, 0, 99, 50), samples, List.of());
                    Advice delayed = Advice.of(new Advice.Goal(n, 3, 99, 50), samples, List.of());

                    assertThat(immediate.settings()).hasSize(n * n);
                    assertThat(immediate.recommended()).isNotNull();
                    for (Advice.Setting candidate : immediate.settings()) {
                        assertThat(setting(delayed, candidate.r(), candidate.w()).stalePercent())
                                .isLessThanOrEqualTo(candidate.stalePercent());
                        assertThat(
                                        setting(
                                                        immediate,
                                                        candidate.r(),
                                                        Math.min(n, candidate.w() + 1))
                                                .stalePercent())
                                .isLessThanOrEqualTo(candidate.stalePercent());
                    }
                });
    }
}

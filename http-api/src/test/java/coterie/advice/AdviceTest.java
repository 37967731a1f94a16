package coterie.advice;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import coterie.replication.api.BucketProperties;
import coterie.replication.api.ReadCheckCount;
import coterie.replication.api.ReadCheckReport;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.quorum.Outage;
import coterie.replication.quorum.SurvivedFailures;
import coterie.replication.testkit.ScriptedCluster;
import coterie.ring.Member;
import coterie.ring.Ring;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import java.util.Collections;
import java.util.List;
import java.util.Map;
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
                cluster(3),
                List.of(tolerance(3, 3, 2, 2)),
                null);
    }

    private static Outage cluster(int nodes) {
        Ring ring = ScriptedCluster.ringOf(nodes, 8);
        return new Outage(
                ClusterMetadata.initial(ring),
                ring.members().stream().map(Member::id).toList(),
                true);
    }

    private static FaultTolerance tolerance(int nodes, int n, int r, int w) {
        return FaultTolerance.of(cluster(nodes), n, r, w);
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
        FaultTolerance majority = tolerance(5, 3, 2, 2);

        assertThat(majority.warning(List.of(majority))).isNull();
        assertThat(majority.warning(List.of(majority, tolerance(5, 3, 1, 2))))
                .endsWith("N=3 R=1 W=2: reads can fail with 2 replicas down");
        assertThat(majority.warning(List.of(tolerance(5, 5, 3, 3))))
                .contains("N=5", "reads", "writes", "2 disks");
    }

    private static Advice adviceForBucket(double freshPercent, long checked, long stale) {
        ReadCheckCount trial =
                new ReadCheckCount(
                        new ReadCheckCount.Setting("b", 3, 2, 1, true), checked, stale, 0, 5);
        Staleness staleness =
                Staleness.of(
                        cluster(3).metadata(),
                        Map.of("n1", new ReadCheckReport(1, List.of(trial))),
                        _ -> true);
        return Advice.of(
                new Advice.Goal(3, 0, freshPercent, 95),
                Collections.nCopies(200, sample(1, 1)),
                cluster(3),
                List.of(),
                new Advice.Bucket("b", BucketProperties.DEFAULT, staleness, true));
    }

    @ParameterizedTest
    @CsvSource({
        "99, 1000, 0, , --r 1 --w quorum --quorum sloppy",
        "99, 100, 0, too few checked reads, --r quorum --w quorum --quorum sloppy",
        "99, 1000, 20, too stale, --r quorum --w quorum --quorum sloppy",
        "50, 1000, 600, too stale, --r quorum --w quorum --quorum sloppy",
        "100, 1000000, 0, too few checked reads, --r quorum --w quorum --quorum strict"
    })
    void realReadsDecideWhereTheyAreEnough(
            double fresh, long checked, long stale, String reason, String options) {
        Advice advice = adviceForBucket(fresh, checked, stale);

        assertThat(setting(advice, 1, 2).passedOver()).isEqualTo(reason);
        assertThat(setting(advice, 1, 3).passedOver()).isEqualTo("survives fewer failures");
        assertThat(advice.command()).isEqualTo("coterie bucket b " + options);
    }

    @Test
    void strictReadsSurviveNoMoreFailuresThanTheVoters() {
        assertThat(setting(advice(0, 99, 50, 200), 1, 3).survives())
                .isEqualTo(
                        new Advice.Survives(
                                new SurvivedFailures(1, 0), new SurvivedFailures(2, 0)));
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
                    Advice immediate =
                            Advice.of(
                                    new Advice.Goal(n, 0, 99, 50),
                                    samples,
                                    cluster(9),
                                    List.of(),
                                    null);
                    Advice delayed =
                            Advice.of(
                                    new Advice.Goal(n, 3, 99, 50),
                                    samples,
                                    cluster(9),
                                    List.of(),
                                    null);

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

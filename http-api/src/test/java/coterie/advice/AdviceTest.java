package coterie.advice;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.status.ReadCheckCount;
import coterie.cluster.status.ReadCheckReport;
import coterie.cluster.testkit.TestMetadata;
import coterie.cluster.testkit.TestRings;
import coterie.features.outage.Outage;
import coterie.features.outage.SurvivedFailures;
import coterie.http.ReadCheckCounts;
import coterie.ring.Member;
import coterie.ring.Ring;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AdviceTest {
    private static final BucketProperties SLOPPY =
            BucketProperties.DEFAULT.withKind(Quorum.Kind.SLOPPY);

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
        Ring ring = TestRings.ringOf(nodes, 8);
        return new Outage(
                TestMetadata.of(ring), ring.members().stream().map(Member::id).toList(), true);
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

    /** The only place that builds checked reads. They have N = 3 and W = 2. */
    private static Staleness checks(int r, long checked, long stale, long unknown) {
        ReadCheckCount count =
                ReadCheckCounts.of(
                        new ReadCheckCount.Setting("b", 3, 2, r, r == 1),
                        checked,
                        stale,
                        unknown,
                        5);
        return Staleness.of(
                cluster(3).metadata(),
                Map.of(
                        "n1",
                        new ReadCheckReport(
                                1, checked == 0 ? List.of() : List.of(count), List.of())),
                _ -> true);
    }

    private static Advice adviceForBucket(double freshPercent, Staleness checks) {
        return adviceForBucket(new Advice.Goal(3, 0, freshPercent, 95), SLOPPY, checks);
    }

    private static Advice adviceForBucket(
            Advice.Goal goal, BucketProperties properties, Staleness checks) {
        return Advice.of(
                goal,
                Collections.nCopies(200, sample(1, 1)),
                cluster(3),
                List.of(),
                new Advice.Bucket("b", properties, checks, goal.afterMillis() == 0));
    }

    private static Comparison comparison(Advice advice) {
        return Objects.requireNonNull(advice.comparison());
    }

    private static Comparison.Row row(Advice advice, String label) {
        return comparison(advice).rows().stream()
                .filter(row -> row.label().equals(label))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void comparisonHasTheCurrentAndTheRecommendedSetting() {
        Comparison comparison = comparison(adviceForBucket(99, checks(1, 1_000, 0, 0)));

        assertThat(comparison.rows())
                .containsExactly(
                        new Comparison.Row("Setting", "N=3 R=2 W=2, sloppy", "N=3 R=1 W=2, sloppy"),
                        new Comparison.Row("Read p99", "2 ms", "0.1 ms"),
                        new Comparison.Row("Write p99", "3 ms", "3 ms"),
                        new Comparison.Row(
                                "Stale reads",
                                "none while all primaries respond",
                                "at most 0.39% (1,000 checked reads)"),
                        new Comparison.Row("Reads survive", "1 failed node", "2 failed nodes"),
                        new Comparison.Row("Writes survive", "1 failed node", "1 failed node"),
                        new Comparison.Row("Data survives", "1 lost disk", "1 lost disk"));
        assertThat(comparison.applied()).isFalse();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "99  | 1000 | 0  | 0   | measured   | at most 0.39%  | Decided by measured reads",
                "50  | 0    | 0  | 0   | prediction | % (predicted   | Decided by the prediction, from 200 sampled",
                "50  | 2    | 0  | 0   | prediction | % (predicted   | Decided by the prediction",
                "99  | 0    | 0  | 0   | overlap    | none while all | too many of its reads would be stale",
                "99  | 23   | 0  | 0   | overlap    | none while all | too few of its reads were checked: at most 15%",
                "99  | 1000 | 20 | 0   | overlap    | none while all | too many of its checked reads were stale",
                "50  | 599  | 0  | 599 | overlap    | none while all | rule out a missed write: at most 100%",
                "100 | 0    | 0  | 0   | overlap    | none           | in a strict bucket, a read sees every"
            })
    void recommendationNamesWhatHasDecidedIt(
            double fresh,
            long checked,
            long stale,
            long unknown,
            String source,
            String figure,
            String reason) {
        Advice advice = adviceForBucket(fresh, checks(1, checked, stale, unknown));

        assertThat(advice.recommended()).extracting(Advice.Setting::decidedBy).isEqualTo(source);
        assertThat(row(advice, "Stale reads").recommended()).contains(figure);
        assertThat(String.join(" ", comparison(advice).reasons())).contains(reason);
    }

    @Test
    void unknownChecksAreNeitherFreshNorStale() {
        Advice trial = adviceForBucket(50, checks(1, 599, 0, 599));
        Advice sent = adviceForBucket(99, checks(2, 599, 0, 599));

        assertThat(setting(trial, 1, 2).passedOver()).isEqualTo("inconclusive checks");
        assertThat(setting(trial, 1, 2).decidedBy()).isNull();
        assertThat(row(sent, "Stale reads").now())
                .isEqualTo("at most 100% (599 checked reads, 599 unknown)");
        assertThat(comparison(sent).reasons().getFirst())
                .contains("the rule R + W > N", "while all primaries respond");
        assertThat(comparison(sent).applied()).isTrue();
    }

    @Test
    void defaultSettingsRuleOutStaleReadsWithoutACondition() {
        Advice advice =
                adviceForBucket(
                        new Advice.Goal(3, 0, 99, 95),
                        BucketProperties.DEFAULT,
                        checks(1, 1_000, 20, 0));

        assertThat(row(advice, "Setting").recommended()).isEqualTo("N=3 R=2 W=2, strict");
        assertThat(row(advice, "Stale reads").recommended()).isEqualTo("none");
    }

    @Test
    void staleReadsDespiteOverlapCallForAStrictBucket() {
        Advice advice = adviceForBucket(99, checks(2, 599, 599, 0));

        assertThat(advice.command()).endsWith("--r quorum --w quorum --quorum strict");
        assertThat(comparison(advice).reasons())
                .anyMatch(reason -> reason.contains("must be strict"));
        assertThat(row(advice, "Stale reads"))
                .isEqualTo(
                        new Comparison.Row(
                                "Stale reads", "at most 100% (599 checked reads)", "none"));
    }

    @Test
    void aGoalWithADelayIgnoresCheckedReads() {
        Advice advice =
                adviceForBucket(new Advice.Goal(3, 18, 99, 95), SLOPPY, checks(1, 1_000, 900, 0));

        assertThat(row(advice, "Stale reads").recommended())
                .isEqualTo("below 0.5% (predicted, 18 ms after a write)");
    }

    @Test
    void anotherNIsComparedWithTheBucketsOwn() {
        Advice advice =
                adviceForBucket(new Advice.Goal(1, 0, 99, 95), SLOPPY, checks(2, 1_000, 0, 0));

        assertThat(row(advice, "Stale reads").now()).startsWith("at most 0.39%");
        assertThat(row(advice, "Data survives"))
                .isEqualTo(new Comparison.Row("Data survives", "1 lost disk", "no lost disk"));
    }

    @Test
    void missingChecksAreExplained() {
        Map<String, @Nullable ReadCheckReport> silent = Collections.singletonMap("n2", null);
        Map<String, @Nullable ReadCheckReport> off =
                Map.of("n1", new ReadCheckReport(0, List.of(), List.of()));
        ClusterMetadata metadata = cluster(3).metadata();

        assertThat(adviceForBucket(99, checks(1, 1, 0, 0)).notice()).isNull();
        assertThat(adviceForBucket(99, checks(1, 0, 0, 0)).notice())
                .startsWith("The bucket 'b' is unknown or idle");
        assertThat(adviceForBucket(99, Staleness.of(metadata, silent, _ -> true)).notice())
                .endsWith("missing: n2.");
        assertThat(adviceForBucket(99, Staleness.of(metadata, off, _ -> true)).notice())
                .contains("reads.check-percent is 0");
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
        Advice advice = adviceForBucket(fresh, checks(1, checked, stale, 0));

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

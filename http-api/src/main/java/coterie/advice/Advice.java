package coterie.advice;

import coterie.replication.api.BucketProperties;
import coterie.replication.api.Quorum;
import coterie.replication.quorum.Outage;
import coterie.replication.quorum.SurvivedFailures;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * The predicted staleness and latency of each R and W, and the fastest setting that meets a
 * freshness goal.
 *
 * @param wish the requested goal; the name is a released JSON field
 * @param samples the number of sampled writes on which the prediction is based
 * @param settings empty while there are fewer samples than {@code samplesNeeded}
 * @param recommended the fastest setting that meets the goal and tolerates as many failures as the
 *     default R and W, or null if there are no settings
 * @param cheapest the setting with the lowest weighted latency that meets the goal, or null if
 *     there are no settings
 * @param warning null unless the cheapest setting tolerates fewer failures than a setting that is
 *     currently in use
 * @param quorum the kind of quorum for the recommended setting; null without one
 * @param command applies the recommended setting; null without one
 */
public record Advice(
        Goal wish,
        int samples,
        int samplesNeeded,
        List<Setting> settings,
        @Nullable Setting recommended,
        @Nullable Setting cheapest,
        @Nullable String warning,
        @Nullable String quorum,
        @Nullable String command) {

    static final int MIN_SAMPLES = 100;

    /** With fewer samples, the observed stale percentage is mostly noise. */
    private static final int MIN_COMPARISON_SAMPLES = 30;

    private static final int TRIALS = 5_000;
    private static final double P99 = 0.99;
    private static final double PERCENT = 100;

    /**
     * The freshness target and workload for which advice is requested.
     *
     * @param freshPercent the percentage of reads that must see a write, if they start {@code
     *     afterMillis} after it
     * @param readsPercent the percentage of requests that are reads; it weights the two latencies
     */
    public record Goal(int n, long afterMillis, double freshPercent, double readsPercent) {}

    /**
     * The bucket for which advice is requested.
     *
     * @param judgesRealReads whether the goal is about the reads that clients really send
     */
    public record Bucket(
            String name,
            BucketProperties properties,
            Staleness staleness,
            boolean judgesRealReads) {}

    /**
     * The prediction for one pair of R and W.
     *
     * @param overlaps whether R + W &gt; N
     * @param check null if too few writes were sampled with this N and W
     * @param measured the bucket's checked reads with this setting, or null
     * @param survives null only from a node before 0.8
     * @param passedOver why the setting is not recommended, or null if it is
     */
    public record Setting(
            int r,
            int w,
            boolean overlaps,
            double stalePercent,
            double readP99Millis,
            double writeP99Millis,
            @Nullable StalenessComparison check,
            Staleness.@Nullable Row measured,
            @Nullable Survives survives,
            @Nullable String passedOver) {

        Setting passedOverAs(@Nullable String reason) {
            return new Setting(
                    r,
                    w,
                    overlaps,
                    stalePercent,
                    readP99Millis,
                    writeP99Millis,
                    check,
                    measured,
                    survives,
                    reason);
        }
    }

    /** The failures that a setting survives in this cluster, with each kind of quorum. */
    public record Survives(SurvivedFailures strict, SurvivedFailures sloppy) {}

    /**
     * The predicted and the observed percentage of stale reads immediately after the
     * acknowledgement.
     */
    public record StalenessComparison(
            double predictedPercent, double sampledPercent, int samples) {}

    /** Computes the advice. The result is deterministic for the same samples. */
    public static Advice of(
            Goal goal,
            List<WriteSample> allSamples,
            Outage healthy,
            List<FaultTolerance> settingsInUse,
            @Nullable Bucket bucket) {
        List<WriteSample> samples =
                allSamples.stream()
                        .filter(sample -> sample.stored().size() > 1 && sample.read().size() > 1)
                        .toList();
        if (samples.size() < MIN_SAMPLES) {
            return new Advice(
                    goal, samples.size(), MIN_SAMPLES, List.of(), null, null, null, null, null);
        }
        Recommendation choice =
                new Recommendation(
                        goal,
                        samples.size(),
                        healthy,
                        bucket,
                        settings(goal, samples, healthy, bucket));
        Setting cheapest = choice.cheapest();
        return new Advice(
                goal,
                samples.size(),
                MIN_SAMPLES,
                choice.explainedSettings(),
                choice.recommended(),
                cheapest,
                FaultTolerance.of(healthy, goal.n(), cheapest.r(), cheapest.w())
                        .warning(settingsInUse),
                AvailabilityForecast.label(choice.kind()),
                choice.command());
    }

    private static List<Setting> settings(
            Goal goal, List<WriteSample> samples, Outage healthy, @Nullable Bucket bucket) {
        int n = goal.n();
        SampledLatencies times = new SampledLatencies(samples);
        List<Setting> settings = new ArrayList<>();
        for (int r = 1; r <= n; r++) {
            double readMillis = times.readMillis(r, P99);
            for (int w = 1; w <= n; w++) {
                // All settings use the same random numbers,
                // so that differences between them are not noise.
                double writeMillis =
                        WarsModel.quantile(seededModel(times).writeMillis(n, w, TRIALS), P99);
                double[] freshnessDelays = freshnessDelays(times, n, r, w);
                settings.add(
                        new Setting(
                                r,
                                w,
                                r + w > n,
                                percent(
                                        WarsModel.staleFraction(
                                                freshnessDelays, (double) goal.afterMillis())),
                                rounded(readMillis),
                                rounded(writeMillis),
                                compareWithObserved(samples, n, r, w),
                                bucket == null
                                        ? null
                                        : bucket.staleness().sum(bucket.name(), n, r, w),
                                new Survives(
                                        SurvivedFailures.of(healthy, n, r, w, Quorum.Kind.STRICT),
                                        SurvivedFailures.of(healthy, n, r, w, Quorum.Kind.SLOPPY)),
                                null));
            }
        }
        return settings;
    }

    private static WarsModel seededModel(SampledLatencies times) {
        return new WarsModel(times, new SplittableRandom(1));
    }

    private static double[] freshnessDelays(SampledLatencies times, int n, int r, int w) {
        return r + w > n
                ? new double[] {0}
                : seededModel(times)
                        .freshnessDelays(WarsModel.RequestRouting.ANY_REPLICAS, n, r, w, TRIALS);
    }

    /**
     * Compares the prediction with the observation. Both use the same writes, because other writes
     * may have run under a different load.
     */
    private static @Nullable StalenessComparison compareWithObserved(
            List<WriteSample> samples, int n, int r, int w) {
        List<WriteSample> matchingSamples =
                samples.stream()
                        .filter(sample -> sample.n() == n && sample.w() == w && sample.isComplete())
                        .toList();
        if (matchingSamples.size() < MIN_COMPARISON_SAMPLES) {
            return null;
        }
        return new StalenessComparison(
                percent(
                        WarsModel.staleFraction(
                                freshnessDelays(new SampledLatencies(matchingSamples), n, r, w),
                                0)),
                percent(
                        matchingSamples.stream()
                                        .mapToDouble(sample -> sample.staleFraction(r))
                                        .sum()
                                / matchingSamples.size()),
                matchingSamples.size());
    }

    private static double percent(double fraction) {
        return rounded(PERCENT * fraction);
    }

    private static double rounded(double number) {
        return Math.round(100 * number) / 100.0;
    }
}

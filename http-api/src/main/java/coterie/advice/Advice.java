package coterie.advice;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.features.outage.Outage;
import coterie.features.outage.SurvivedFailures;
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
 * @param comparison of the current and the recommended setting; null without one
 * @param notice why the bucket's checked reads are missing or incomplete, or null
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
        @Nullable String command,
        @Nullable Comparison comparison,
        @Nullable String notice) {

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
            boolean judgesRealReads) {

        private @Nullable String notice(boolean hasProperties) {
            String unchecked = whyUnchecked(hasProperties);
            if (staleness.notReporting().isEmpty()) {
                return unchecked;
            }
            return (unchecked == null ? "" : unchecked + " ")
                    + "The checked reads of these members are missing: %s."
                            .formatted(String.join(", ", staleness.notReporting()));
        }

        private @Nullable String whyUnchecked(boolean hasProperties) {
            if (staleness.paused().contains(name)) {
                return "The reads of '%s' are not checked while its n or w changes."
                        .formatted(name);
            }
            if (staleness.rows().stream().anyMatch(row -> row.bucket().equals(name))) {
                return null;
            }
            if (staleness.checkPercents().equals(List.of(0))) {
                return "No reads are checked, because reads.check-percent is 0.";
            }
            if (staleness.restarted().contains(name)) {
                return "No read of '%s' was checked since its n or w changed.".formatted(name);
            }
            // A bucket needs no creation, so a misspelled name cannot be told from an idle bucket.
            String state =
                    hasProperties ? "looks idle:" : "is unknown or idle: it has no properties, and";
            return ("The bucket '%s' %s none of its reads was checked in the last %s minutes with"
                            + " its present quorum.")
                    .formatted(name, state, staleness.minutes());
        }
    }

    /**
     * The prediction for one pair of R and W.
     *
     * @param overlaps whether R + W &gt; N
     * @param check null if too few writes were sampled with this N and W
     * @param measured the bucket's checked reads with this setting, or null
     * @param passedOver why the setting is not recommended, or null if it is
     * @param decidedBy what shows whether it is fresh enough: "measured", "prediction" or
     *     "overlap". Null if nothing does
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
            Survives survives,
            @Nullable String passedOver,
            @Nullable String decidedBy) {

        Setting explained(@Nullable String reason, @Nullable String evidence) {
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
                    reason,
                    evidence);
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
        String notice =
                bucket == null
                        ? null
                        : bucket.notice(healthy.metadata().buckets().containsKey(bucket.name()));
        if (samples.size() < MIN_SAMPLES) {
            return new Advice(
                    goal,
                    samples.size(),
                    MIN_SAMPLES,
                    List.of(),
                    null,
                    null,
                    null,
                    null,
                    null,
                    null,
                    notice);
        }
        Predictor predictor =
                new Predictor(
                        goal.afterMillis(),
                        samples,
                        new SampledLatencies(samples),
                        healthy,
                        bucket);
        Recommendation choice =
                new Recommendation(
                        goal, samples.size(), healthy, bucket, predictor.settings(goal.n()));
        Setting cheapest = choice.cheapest();
        FaultTolerance now = FaultTolerance.of(healthy, choice.properties());
        // Its N differs from the goal's if the user has asked for another.
        Setting current = predictor.setting(now.n(), now.r(), now.w());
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
                choice.command(),
                Comparison.of(choice, now.n(), current),
                notice);
    }

    /** Predicts settings from the sampled writes. */
    private record Predictor(
            long afterMillis,
            List<WriteSample> samples,
            SampledLatencies times,
            Outage healthy,
            @Nullable Bucket bucket) {

        List<Setting> settings(int n) {
            List<Setting> settings = new ArrayList<>();
            for (int r = 1; r <= n; r++) {
                for (int w = 1; w <= n; w++) {
                    settings.add(setting(n, r, w));
                }
            }
            return settings;
        }

        Setting setting(int n, int r, int w) {
            // All settings use the same random numbers,
            // so that differences between them are not noise.
            double writeMillis =
                    WarsModel.quantile(seededModel(times).writeMillis(n, w, TRIALS), P99);
            double[] freshnessDelays = freshnessDelays(times, n, r, w);
            return new Setting(
                    r,
                    w,
                    r + w > n,
                    percent(WarsModel.staleFraction(freshnessDelays, (double) afterMillis)),
                    rounded(times.readMillis(r, P99)),
                    rounded(writeMillis),
                    compareWithObserved(samples, n, r, w),
                    bucket == null ? null : bucket.staleness().sum(bucket.name(), n, r, w),
                    new Survives(
                            SurvivedFailures.of(healthy, n, r, w, Quorum.Kind.STRICT),
                            SurvivedFailures.of(healthy, n, r, w, Quorum.Kind.SLOPPY)),
                    null,
                    null);
        }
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

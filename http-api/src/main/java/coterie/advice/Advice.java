package coterie.advice;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * The predicted staleness and latency of each R and W, and the cheapest setting that is fresh
 * enough.
 *
 * @param samples the number of sampled writes behind the prediction
 * @param settings empty while there are fewer samples than {@code samplesNeeded}
 * @param cheapest null if there are no settings
 * @param warning null unless the cheapest setting tolerates fewer failures than one in use
 */
public record Advice(
        Goal wish,
        int samples,
        int samplesNeeded,
        List<Setting> settings,
        @Nullable Setting cheapest,
        @Nullable String warning) {

    static final int MIN_SAMPLES = 100;

    /** A sampled share of fewer writes is chance. */
    private static final int MIN_CHECKS = 30;

    private static final int DRAWS = 5_000;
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
     * The prediction for one pair of R and W.
     *
     * @param overlaps whether R + W &gt; N
     * @param check null if too few writes were sampled with this N and W
     */
    public record Setting(
            int r,
            int w,
            boolean overlaps,
            double stalePercent,
            double readP99Millis,
            double writeP99Millis,
            @Nullable Check check) {}

    /**
     * The predicted and the observed percentage of stale reads immediately after the
     * acknowledgement.
     */
    public record Check(double predictedPercent, double sampledPercent, int samples) {}

    /** The same samples give the same advice. */
    public static Advice of(Goal wish, List<WriteSample> all, List<FaultTolerance> inUse) {
        List<WriteSample> samples =
                all.stream()
                        .filter(one -> one.stored().size() > 1 && one.read().size() > 1)
                        .toList();
        List<Setting> settings = samples.size() < MIN_SAMPLES ? List.of() : settings(wish, samples);
        Setting cheapest =
                settings.stream()
                        .filter(setting -> isFreshEnough(setting, wish, samples.size()))
                        .min(
                                Comparator.<Setting>comparingDouble(setting -> cost(setting, wish))
                                        .thenComparingInt(setting -> setting.r() + setting.w()))
                        .orElse(null);
        String warning =
                cheapest == null
                        ? null
                        : new FaultTolerance(wish.n(), cheapest.r(), cheapest.w()).warning(inUse);
        return new Advice(wish, samples.size(), MIN_SAMPLES, settings, cheapest, warning);
    }

    private static List<Setting> settings(Goal wish, List<WriteSample> samples) {
        int n = wish.n();
        MeasuredTimes times = new MeasuredTimes(samples);
        List<Setting> settings = new ArrayList<>();
        for (int r = 1; r <= n; r++) {
            double readMillis = times.readMillis(r, P99);
            for (int w = 1; w <= n; w++) {
                // All settings meet the same draws, so that no difference between them is chance.
                double writeMillis = WarsModel.quantile(wars(times).writeMillis(n, w, DRAWS), P99);
                double[] freshFrom = freshFrom(times, n, r, w);
                settings.add(
                        new Setting(
                                r,
                                w,
                                r + w > n,
                                percent(
                                        WarsModel.staleShare(
                                                freshFrom, (double) wish.afterMillis())),
                                rounded(readMillis),
                                rounded(writeMillis),
                                check(samples, n, r, w)));
            }
        }
        return settings;
    }

    private static WarsModel wars(MeasuredTimes times) {
        return new WarsModel(times, new SplittableRandom(1));
    }

    private static double[] freshFrom(MeasuredTimes times, int n, int r, int w) {
        return r + w > n
                ? new double[] {0}
                : wars(times).freshFrom(WarsModel.Model.ANY_REPLICAS, n, r, w, DRAWS);
    }

    /** Model and truth come from the same writes, since others may have met another load. */
    private static @Nullable Check check(List<WriteSample> samples, int n, int r, int w) {
        List<WriteSample> alike =
                samples.stream()
                        .filter(one -> one.n() == n && one.w() == w && one.isWhole())
                        .toList();
        if (alike.size() < MIN_CHECKS) {
            return null;
        }
        return new Check(
                percent(WarsModel.staleShare(freshFrom(new MeasuredTimes(alike), n, r, w), 0)),
                percent(alike.stream().mapToDouble(one -> one.staleShare(r)).sum() / alike.size()),
                alike.size());
    }

    /** Samples cannot rule out what happens less than once among as many writes. */
    private static boolean isFreshEnough(Setting setting, Goal wish, int samples) {
        return setting.overlaps()
                || Math.max(setting.stalePercent(), PERCENT / samples) + wish.freshPercent()
                        <= PERCENT;
    }

    private static double cost(Setting setting, Goal wish) {
        return wish.readsPercent() * setting.readP99Millis()
                + (PERCENT - wish.readsPercent()) * setting.writeP99Millis();
    }

    private static double percent(double share) {
        return rounded(PERCENT * share);
    }

    private static double rounded(double number) {
        return Math.round(100 * number) / 100.0;
    }
}

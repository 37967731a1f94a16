package coterie.benchmarks.quorums;

import coterie.advice.WarsModel;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * The stale reads observed with one latency profile.
 *
 * @param setup the cluster configuration
 * @param latencies the measured message latencies
 * @param series one for each choice of N, R and W
 */
record StalenessResult(ClusterSetup setup, WarsSamples latencies, List<Series> series) {

    /** The number of simulated write-read pairs in each prediction. */
    private static final int SIMULATED_TRIALS = 100_000;

    StalenessResult {
        series = List.copyOf(series);
    }

    /**
     * Uses {@link WarsModel} and the measured latencies to simulate how long after its
     * acknowledgement each write becomes visible. Returns null if a kind of latency has no samples.
     *
     * @param seed makes the prediction reproducible
     */
    double @Nullable [] predictFreshnessDelays(
            WarsModel.RequestRouting model, QuorumSetting setting, long seed) {
        return latencies.hasSamplesOfEveryKind()
                ? new WarsModel(latencies, new SplittableRandom(seed))
                        .freshnessDelays(
                                model, setting.n(), setting.r(), setting.w(), SIMULATED_TRIALS)
                : null;
    }

    /**
     * The results for one choice of N, R and W.
     *
     * @param points by ascending delay between acknowledgement and read, from 0
     */
    record Series(QuorumSetting setting, List<Point> points) {

        Series {
            points = List.copyOf(points);
        }

        /**
         * Returns the smallest measured delay at and after which at least this share of reads was
         * fresh, or NaN if there is none.
         */
        double visibilityMillis(double share) {
            double minDelayMillis = Double.NaN;
            for (Point point : points.reversed()) {
                if (point.staleShare() > 1 - share) {
                    break;
                }
                minDelayMillis = point.delayMillis();
            }
            return minDelayMillis;
        }
    }

    /**
     * The reads that started a given time after their write was acknowledged.
     *
     * @param delayMillis that time
     * @param reads how many returned a response
     * @param staleReads how many of those did not return the write
     */
    record Point(double delayMillis, int reads, int staleReads) {

        double staleShare() {
            return reads == 0 ? Double.NaN : (double) staleReads / reads;
        }

        /**
         * Returns the bounds of the 95% Wilson score interval (Wilson, 1927) of the stale share. It
         * is meaningful even if no read was stale.
         */
        double[] confidenceInterval() {
            double z = 1.96;
            double share = staleShare();
            double center = (share + z * z / (2 * reads)) / (1 + z * z / reads);
            double halfWidth =
                    z
                            / (1 + z * z / reads)
                            * Math.sqrt(
                                    share * (1 - share) / reads + z * z / (4.0 * reads * reads));
            return new double[] {Math.max(0, center - halfWidth), Math.min(1, center + halfWidth)};
        }
    }
}

package coterie.cluster.shard;

/**
 * The recent mean and 95th percentile of a response time.
 *
 * <p>The percentile is estimated in constant space, with proportional steps: one step up for a
 * slower reply, and a nineteenth of a step down for a faster one (Ma, Muthukrishnan and Sandler,
 * "Frugal Streaming", 2014).
 */
final class LatencyEstimate {

    static final long MIN_NANOS = 1_000_000;
    static final long MAX_NANOS = 500_000_000;

    private static final long INITIAL_NANOS = 10_000_000;
    private static final double MEAN_SMOOTHING = 0.1;
    private static final double PERCENTILE_STEP = 0.05;
    private static final double UP_TO_DOWN_STEP_RATIO = 19;

    private double meanNanos = INITIAL_NANOS;
    private double p95Nanos = INITIAL_NANOS;

    void record(long nanos) {
        meanNanos += MEAN_SMOOTHING * (nanos - meanNanos);
        double step = PERCENTILE_STEP * p95Nanos;
        p95Nanos += nanos > p95Nanos ? step : -step / UP_TO_DOWN_STEP_RATIO;
        p95Nanos = Math.clamp(p95Nanos, MIN_NANOS, MAX_NANOS);
    }

    long meanNanos() {
        return (long) meanNanos;
    }

    long p95Nanos() {
        return (long) p95Nanos;
    }
}

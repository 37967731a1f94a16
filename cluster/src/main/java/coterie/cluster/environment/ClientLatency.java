package coterie.cluster.environment;

import java.util.Arrays;

/**
 * Compares the latency of one shard's recent requests with its value without repair. It watches the
 * median as well as the 99th percentile, because a disk's long tail can hide a saturated CPU.
 */
final class ClientLatency {

    /** The minimum sample size for a useful estimate of the 99th percentile. */
    private static final int MIN_REQUESTS = 50;

    private static final double TOLERATED_LATENCY_RATIO = 1.5;
    private static final long TOLERATED_EXTRA_NANOS = 1_000_000;

    /** The weight of a new measurement in the baseline's moving average. */
    private static final double SMOOTHING = 0.2;

    /** Limits how far one stall raises the baseline. */
    private static final double MAX_BASELINE_GROWTH = 1.1;

    /**
     * A stricter limit during a repair backlog, when latency may include queueing caused by earlier
     * repair work.
     */
    private static final double MAX_BASELINE_GROWTH_WITH_BACKLOG = 1.01;

    private static final int BUCKETS = 256;

    private static final int BUCKETS_PER_DOUBLING = 4;

    private final int[] histogram = new int[BUCKETS];
    private int count;
    private final Percentile median = new Percentile(50);
    private final Percentile tail = new Percentile(99);

    void add(long nanos) {
        histogram[bucketOf(nanos)]++;
        count++;
    }

    /**
     * Whether the latency since the last evaluation exceeds the baseline by more than the
     * tolerance. If there are too few requests, they carry over to the next evaluation.
     *
     * @param isBackgroundQuiet whether there was so little background work that these requests can
     *     update the baseline
     * @param hasBacklog whether records were waiting to be repaired
     */
    boolean hasRisen(boolean isBackgroundQuiet, boolean hasBacklog) {
        if (count < MIN_REQUESTS) {
            return false;
        }
        double maxBaselineGrowth =
                hasBacklog ? MAX_BASELINE_GROWTH_WITH_BACKLOG : MAX_BASELINE_GROWTH;
        boolean hasMedianRisen = median.hasRisen(isBackgroundQuiet, maxBaselineGrowth);
        boolean hasTailRisen = tail.hasRisen(isBackgroundQuiet, maxBaselineGrowth);
        Arrays.fill(histogram, 0);
        count = 0;
        return hasMedianRisen || hasTailRisen;
    }

    private final class Percentile {
        private final int percent;
        private double baselineNanos = Double.NaN;

        Percentile(int percent) {
            this.percent = percent;
        }

        boolean hasRisen(boolean isBackgroundQuiet, double maxBaselineGrowth) {
            double nanos = percentileNanos(percent);
            if (Double.isNaN(baselineNanos)) {
                baselineNanos = nanos;
                return !isBackgroundQuiet;
            }
            boolean hasRisen =
                    nanos > baselineNanos * TOLERATED_LATENCY_RATIO + TOLERATED_EXTRA_NANOS;
            if (isBackgroundQuiet || nanos < baselineNanos) {
                double smoothed = baselineNanos + SMOOTHING * (nanos - baselineNanos);
                baselineNanos = Math.min(smoothed, baselineNanos * maxBaselineGrowth);
            }
            return hasRisen;
        }
    }

    private double percentileNanos(int percent) {
        long remainingSamples = count * (100L - percent) / 100;
        for (int bucket = BUCKETS - 1; bucket > 0; bucket--) {
            remainingSamples -= histogram[bucket];
            if (remainingSamples < 0) {
                return Math.pow(2, (double) bucket / BUCKETS_PER_DOUBLING);
            }
        }
        return 1;
    }

    private static int bucketOf(long nanos) {
        long time = Math.max(1, nanos);
        int exponent = Long.SIZE - 1 - Long.numberOfLeadingZeros(time);
        int fraction = (int) (((time - (1L << exponent)) * BUCKETS_PER_DOUBLING) >>> exponent);
        return Math.min(BUCKETS - 1, exponent * BUCKETS_PER_DOUBLING + fraction);
    }
}

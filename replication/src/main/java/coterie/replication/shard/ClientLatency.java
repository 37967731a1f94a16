package coterie.replication.shard;

import java.util.Arrays;

/** Compares the 99th percentile of one shard's recent requests with its value without repair. */
final class ClientLatency {

    /** Fewer requests say little about a 99th percentile. */
    private static final int MIN_REQUESTS = 50;

    private static final double TOLERATED_FACTOR = 1.5;
    private static final long TOLERATED_NANOS = 1_000_000;

    /** The weight of a quiet period in the baseline. */
    private static final double SMOOTHING = 0.2;

    private static final int BUCKETS = 256;

    /** Buckets for each doubling of the time. */
    private static final int RESOLUTION = 4;

    private final int[] requests = new int[BUCKETS];
    private int count;
    private double baselineNanos = Double.NaN;

    void add(long nanos) {
        requests[bucketOf(nanos)]++;
        count++;
    }

    /**
     * Whether the requests since the last verdict were too slow. If there are too few, they count
     * towards the next verdict.
     *
     * @param isQuiet whether there was hardly any background work, so that they show the baseline
     */
    boolean hasRisen(boolean isQuiet) {
        if (count < MIN_REQUESTS) {
            return false;
        }
        double p99 = percentile();
        Arrays.fill(requests, 0);
        count = 0;
        if (Double.isNaN(baselineNanos)) {
            baselineNanos = p99;
            return !isQuiet;
        }
        boolean hasRisen = p99 > baselineNanos * TOLERATED_FACTOR + TOLERATED_NANOS;
        if (isQuiet || p99 < baselineNanos) {
            baselineNanos += SMOOTHING * (p99 - baselineNanos);
        }
        return hasRisen;
    }

    private double percentile() {
        long above = count / 100;
        for (int bucket = BUCKETS - 1; bucket > 0; bucket--) {
            above -= requests[bucket];
            if (above < 0) {
                return Math.pow(2, (double) bucket / RESOLUTION);
            }
        }
        return 1;
    }

    private static int bucketOf(long nanos) {
        long time = Math.max(1, nanos);
        int exponent = Long.SIZE - 1 - Long.numberOfLeadingZeros(time);
        int fraction = (int) (((time - (1L << exponent)) * RESOLUTION) >>> exponent);
        return Math.min(BUCKETS - 1, exponent * RESOLUTION + fraction);
    }
}

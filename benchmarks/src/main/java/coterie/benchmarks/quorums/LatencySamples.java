package coterie.benchmarks.quorums;

import java.util.Arrays;

/** A thread-safe collection of measured latencies, in milliseconds. */
final class LatencySamples {

    /** Further samples are dropped, because these are enough to estimate the distribution. */
    static final int MAX_SAMPLES = 1 << 18;

    private double[] millis = new double[1024];
    private int size;

    synchronized void addNanos(long nanos) {
        if (size == MAX_SAMPLES) {
            return;
        }
        if (size == millis.length) {
            millis = Arrays.copyOf(millis, Math.min(MAX_SAMPLES, 2 * size));
        }
        millis[size++] = nanos / 1e6;
    }

    /** Returns the samples in ascending order. */
    synchronized double[] sorted() {
        double[] copy = Arrays.copyOf(millis, size);
        Arrays.sort(copy);
        return copy;
    }
}

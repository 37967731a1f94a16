package coterie.benchmarks.quorums;

import java.util.Arrays;

/** A thread-safe collection of measured latencies, in milliseconds. */
final class LatencySamples {

    /** What comes beyond is not kept: so many are enough to draw from. */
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

    /** All of them, from the least to the greatest. */
    synchronized double[] sorted() {
        double[] copy = Arrays.copyOf(millis, size);
        Arrays.sort(copy);
        return copy;
    }
}

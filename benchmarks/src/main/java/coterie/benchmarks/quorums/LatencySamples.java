package coterie.benchmarks.quorums;

import java.util.Arrays;

/** A thread-safe collection of measured latencies, in milliseconds. */
final class LatencySamples {

    /** What comes beyond is not kept: so many are enough to draw from. */
    static final int MOST = 1 << 18;

    private double[] millis = new double[1024];
    private int size;

    synchronized void addNanos(long nanos) {
        if (size == MOST) {
            return;
        }
        if (size == millis.length) {
            millis = Arrays.copyOf(millis, Math.min(MOST, 2 * size));
        }
        millis[size++] = nanos / 1e6;
    }

    /** All of them, from the least to the greatest. */
    synchronized double[] sorted() {
        double[] all = Arrays.copyOf(millis, size);
        Arrays.sort(all);
        return all;
    }
}

package coterie.benchmarks.load;

/**
 * The measured interval of a run, in {@link System#nanoTime}. An operation counts if its intended
 * start lies in it.
 *
 * @param startNanos the end of the warm-up
 * @param endNanos the time from which no request is sent
 */
record MeasurementWindow(long startNanos, long endNanos) {

    boolean contains(long nanos) {
        return nanos - startNanos >= 0 && !hasEndedAt(nanos);
    }

    boolean hasEndedAt(long nanos) {
        return nanos - endNanos >= 0;
    }
}

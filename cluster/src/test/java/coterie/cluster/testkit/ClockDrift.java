package coterie.cluster.testkit;

/**
 * The drift of a machine's monotonic clock.
 *
 * @param driftPpm the drift in parts per million; negative if the clock is slow
 */
public record ClockDrift(int driftPpm) {

    public static final ClockDrift NONE = new ClockDrift(0);

    private static final long MILLION = 1_000_000;

    /** Converts a real duration to the duration that this clock measures. */
    public long toLocalNanos(long realNanos) {
        return realNanos
                + realNanos / MILLION * driftPpm
                + realNanos % MILLION * driftPpm / MILLION;
    }

    /** Converts a duration on this clock to a real duration, rounding up. */
    public long toRealNanos(long localNanos) {
        long rate = MILLION + driftPpm;
        return localNanos / rate * MILLION + (localNanos % rate * MILLION + rate - 1) / rate;
    }
}

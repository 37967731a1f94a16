package coterie.replication.testkit;

/**
 * The drift of a machine's monotonic clock.
 *
 * @param driftPpm the drift in parts per million; negative if the clock is slow
 */
public record ClockDrift(int driftPpm) {

    /** One that is right. */
    public static final ClockDrift NONE = new ClockDrift(0);

    private static final long MILLION = 1_000_000;

    /** How much it shows to have passed. */
    public long toLocalNanos(long realNanos) {
        return realNanos
                + realNanos / MILLION * driftPpm
                + realNanos % MILLION * driftPpm / MILLION;
    }

    /** After how long it shows that so much has passed. */
    public long toRealNanos(long localNanos) {
        long rate = MILLION + driftPpm;
        return localNanos / rate * MILLION + (localNanos % rate * MILLION + rate - 1) / rate;
    }
}

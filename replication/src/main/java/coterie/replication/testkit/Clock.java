package coterie.replication.testkit;

/**
 * The drift of a machine's monotonic clock.
 *
 * @param gainedMillionths the drift in parts per million; negative if the clock is slow
 */
public record Clock(int gainedMillionths) {

    /** One that is right. */
    public static final Clock RIGHT = new Clock(0);

    private static final long MILLION = 1_000_000;

    /** How much it shows to have passed. */
    public long shownNanos(long realNanos) {
        return realNanos
                + realNanos / MILLION * gainedMillionths
                + realNanos % MILLION * gainedMillionths / MILLION;
    }

    /** After how long it shows that so much has passed. */
    public long realNanos(long shownNanos) {
        long rate = MILLION + gainedMillionths;
        return shownNanos / rate * MILLION + (shownNanos % rate * MILLION + rate - 1) / rate;
    }
}

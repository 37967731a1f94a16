package coterie.replication.repair.hint;

import coterie.storage.HintCount;
import java.util.List;

/**
 * Computes the age of this node's oldest hint, as far as its clocks can be trusted.
 *
 * <p>A hint's creation time comes from the wall clock, which may jump. It is trusted only if the
 * wall clock has kept pace with the monotonic clock since a moment without hints. Otherwise the age
 * is reported as unbounded, as it is for hints from before the process started or from the future.
 * That only delays work that waits for old hints to disappear.
 */
public final class HintAges {

    /** No hint is kept. */
    public static final long NONE = -1;

    /** There is one of which the age is not known. */
    public static final long UNKNOWN = Long.MAX_VALUE;

    /** How much the clocks may differ, and more than hints are late to be counted. */
    public static final long TOLERANCE_MILLIS = 2_000;

    private static final long NANOS_PER_MILLI = 1_000_000;

    private long differenceMillis;
    private long trustedFromMillis = Long.MAX_VALUE;

    /** The age of the oldest hint in milliseconds, at least so much, {@link #NONE} or unknown. */
    public long oldestMillis(long nowNanos, long wallMillis, List<HintCount> hints) {
        long difference = wallMillis - nowNanos / NANOS_PER_MILLI;
        if (hints.isEmpty()) {
            differenceMillis = difference;
            trustedFromMillis = wallMillis;
            return NONE;
        }
        long oldest = Long.MAX_VALUE;
        for (HintCount count : hints) {
            oldest = Math.min(oldest, count.oldestSinceMillis());
        }
        boolean jumped = Math.abs(difference - differenceMillis) > TOLERANCE_MILLIS / 2;
        if (jumped) {
            trustedFromMillis = Long.MAX_VALUE;
        }
        boolean isOfNow = oldest >= trustedFromMillis && oldest <= wallMillis;
        return isOfNow ? wallMillis - oldest + TOLERANCE_MILLIS : UNKNOWN;
    }
}

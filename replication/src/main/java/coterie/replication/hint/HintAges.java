package coterie.replication.hint;

import coterie.storage.HintBacklog;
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

    /** The node holds no hints. */
    public static final long NO_HINTS = -1;

    /** The age of some hint is unknown. */
    public static final long UNKNOWN = Long.MAX_VALUE;

    /**
     * A safety margin for drift between the two clocks, and for the delay until a new hint appears
     * in the counts.
     */
    public static final long TOLERANCE_MILLIS = 2_000;

    private static final long NANOS_PER_MILLI = 1_000_000;

    private long clockOffsetMillis;
    private long trustedFromMillis = Long.MAX_VALUE;

    /**
     * Returns an upper bound for the oldest hint's age, or {@link #NO_HINTS} or {@link #UNKNOWN}.
     */
    public long oldestAgeMillis(long nowNanos, long wallMillis, List<HintBacklog> hints) {
        long offsetMillis = wallMillis - nowNanos / NANOS_PER_MILLI;
        if (hints.isEmpty()) {
            clockOffsetMillis = offsetMillis;
            trustedFromMillis = wallMillis;
            return NO_HINTS;
        }
        long oldest = Long.MAX_VALUE;
        for (HintBacklog count : hints) {
            oldest = Math.min(oldest, count.oldestCreatedAtMillis());
        }
        boolean jumped = Math.abs(offsetMillis - clockOffsetMillis) > TOLERANCE_MILLIS / 2;
        if (jumped) {
            trustedFromMillis = Long.MAX_VALUE;
        }
        boolean isTimestampTrusted = oldest >= trustedFromMillis && oldest <= wallMillis;
        return isTimestampTrusted ? wallMillis - oldest + TOLERANCE_MILLIS : UNKNOWN;
    }
}

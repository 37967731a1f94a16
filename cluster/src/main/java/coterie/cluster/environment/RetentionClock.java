package coterie.cluster.environment;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.LongSupplier;

/**
 * A shard's wall clock, which can prove that one of its timestamps is old, however the clock has
 * stepped or drifted since. Comparing the replicas' clocks would not reveal a step, because one
 * faulty time server can move all of them.
 *
 * <p>It remembers its lowest reading during the last {@link #RETENTION_MILLIS} of monotonic time. A
 * lower timestamp must have been taken before that.
 */
public final class RetentionClock {

    /** How long receipts and transaction records are kept, so that a retry finds them. */
    public static final long RETENTION_MILLIS = 10 * 60_000L;

    /**
     * Readings are stored at most this often, unless the wall clock goes back. A stored reading is
     * a lower bound for the ones that are skipped after it.
     */
    static final long RESOLUTION_NANOS = 1_000_000_000L;

    private static final long RETENTION_NANOS = RETENTION_MILLIS * 1_000_000;

    private record Reading(long nanos, long millis) {}

    private final LongSupplier nanos;
    private final LongSupplier wallMillis;
    private final long startNanos;

    /** Ascending by both clocks, so the first is the lowest. */
    private final Deque<Reading> readings = new ArrayDeque<>();

    public RetentionClock(LongSupplier nanos, LongSupplier wallMillis) {
        this.nanos = nanos;
        this.wallMillis = wallMillis;
        this.startNanos = nanos.getAsLong();
    }

    /** Takes a timestamp. */
    public long wallMillis() {
        long nowNanos = nanos.getAsLong();
        long nowMillis = wallMillis.getAsLong();
        while (!readings.isEmpty() && readings.getLast().millis > nowMillis) {
            readings.removeLast();
        }
        if (readings.isEmpty() || nowNanos - readings.getLast().nanos >= RESOLUTION_NANOS) {
            readings.addLast(new Reading(nowNanos, nowMillis));
        }
        while (nowNanos - readings.getFirst().nanos >= RETENTION_NANOS + RESOLUTION_NANOS) {
            readings.removeFirst();
        }
        return nowMillis;
    }

    /** Whether both clocks agree that the retention has passed since the timestamp was taken. */
    public boolean hasRetentionPassed(long timestampMillis) {
        return wallMillis() - timestampMillis >= RETENTION_MILLIS
                && timestampMillis < readings.getFirst().millis
                // An earlier process may have taken the timestamp just before this one started, and
                // its readings are unknown, so this process must have run for the whole time.
                && nanos.getAsLong() - startNanos >= RETENTION_NANOS;
    }
}

package coterie.replication.shard;

import coterie.storage.version.Value;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A node's cluster time: the time that the leader last granted, advanced by the monotonic clock. A
 * wrong wall clock on this node does not affect it. Thread-safe.
 */
public final class ClusterClock {
    private static final long NANOS_PER_MILLI = 1_000_000;

    private final LongSupplier nanos;
    private volatile @Nullable Reading last;
    private volatile boolean isWanted;

    /** What a clock showed at a moment of this node's monotonic clock. */
    public record Reading(long millis, long atNanos) {
        /** What that clock shows at a later moment. */
        public long millisAt(long nowNanos) {
            return millis + (nowNanos - atNanos) / NANOS_PER_MILLI;
        }
    }

    public ClusterClock(LongSupplier nanos) {
        this.nanos = nanos;
    }

    /** The cluster time, or {@link Value#NO_TIME} if none was granted since the node started. */
    public long millis() {
        Reading reading = last;
        return reading == null ? Value.NO_TIME : reading.millisAt(nanos.getAsLong());
    }

    /**
     * The same for a caller that cannot proceed without it: if it is unknown, it is requested soon.
     */
    public long requireMillis() {
        long millis = millis();
        if (millis == Value.NO_TIME) {
            isWanted = true;
        }
        return millis;
    }

    /** Whether a caller has lacked the time since the leader's last response. */
    public boolean isWanted() {
        return isWanted;
    }

    /** The leader has responded, with a time or with {@link Value#NO_TIME}. */
    public void granted(long millis) {
        if (millis != Value.NO_TIME) {
            last = new Reading(millis, nanos.getAsLong());
        }
        isWanted = false;
    }

    /** The seconds since a time was last granted, or NaN if none was. */
    public double ageSeconds() {
        Reading reading = last;
        return reading == null ? Double.NaN : (nanos.getAsLong() - reading.atNanos()) / 1e9;
    }
}

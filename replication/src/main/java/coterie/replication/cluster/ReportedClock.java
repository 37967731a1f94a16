package coterie.replication.cluster;

import coterie.replication.shard.ClusterClock.Reading;
import coterie.replication.shard.Environment;
import coterie.storage.version.Value;
import org.jspecify.annotations.Nullable;

/**
 * The wall clock as a member reports it to the leader. It is withheld for an hour after a jump in
 * either direction, because one bad time server can set a majority of the clocks.
 */
final class ReportedClock {
    static final long JUMP_MILLIS = 1_000;
    static final long DISTRUST_NANOS = 3_600_000_000_000L;

    /** A reading that took longer was interrupted by a pause, which would look like a jump. */
    private static final long MAX_READING_NANOS = 100_000_000L;

    private final Environment environment;
    private @Nullable Reading last;
    private long trustedFromNanos;

    ReportedClock(Environment environment) {
        this.environment = environment;
        this.trustedFromNanos = environment.nanos();
    }

    /**
     * The wall clock, or {@link Value#NO_TIME}. Frequent calls keep drift from adding up to a jump.
     */
    long read() {
        long beforeNanos = environment.nanos();
        long millis = environment.wallMillis();
        long nowNanos = environment.nanos();
        if (nowNanos - beforeNanos > MAX_READING_NANOS) {
            return Value.NO_TIME;
        }
        if (last != null && Math.abs(millis - last.millisAt(nowNanos)) > JUMP_MILLIS) {
            trustedFromNanos = nowNanos + DISTRUST_NANOS;
        }
        last = new Reading(millis, nowNanos);
        return nowNanos - trustedFromNanos >= 0 ? millis : Value.NO_TIME;
    }
}

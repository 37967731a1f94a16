package coterie.replication.shard;

import java.util.function.LongSupplier;

/**
 * A shard's wall clock, which also tracks how long it has run without jumping ahead of the
 * monotonic clock. Anything that it timestamped is at least as old as the lesser of that duration
 * and the timestamp's age. Consulting every replica is not enough, because one bad time server can
 * set all their clocks.
 */
public final class JumpDetectingClock {

    static final long TOLERANCE_MILLIS = 1_000;

    private static final long NANOS_PER_MILLI = 1_000_000;

    private final LongSupplier nanos;
    private final LongSupplier wallMillis;
    private long lastJumpNanos;

    /** The earliest that the wall clock has put that moment at. */
    private long lastJumpWallMillis;

    JumpDetectingClock(LongSupplier nanos, LongSupplier wallMillis) {
        this.nanos = nanos;
        this.wallMillis = wallMillis;
        this.lastJumpNanos = nanos.getAsLong();
        this.lastJumpWallMillis = wallMillis.getAsLong();
    }

    /** The time for a stamp. */
    public long wallMillis() {
        long nowNanos = nanos.getAsLong();
        long nowMillis = wallMillis.getAsLong();
        long estimatedJumpWallMillis = nowMillis - (nowNanos - lastJumpNanos) / NANOS_PER_MILLI;
        if (estimatedJumpWallMillis > lastJumpWallMillis + TOLERANCE_MILLIS) {
            lastJumpNanos = nowNanos;
            lastJumpWallMillis = nowMillis;
        } else {
            lastJumpWallMillis = Math.min(lastJumpWallMillis, estimatedJumpWallMillis);
        }
        return nowMillis;
    }

    /** The time since its last jump ahead, or since the shard's start. */
    public long millisSinceLastJump() {
        long _ = wallMillis();
        return (nanos.getAsLong() - lastJumpNanos) / NANOS_PER_MILLI;
    }
}

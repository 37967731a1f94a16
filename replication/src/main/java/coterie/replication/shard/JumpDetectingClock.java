package coterie.replication.shard;

import java.util.function.LongSupplier;

/**
 * A shard's wall clock, which also tracks how long it has run without jumping ahead of the
 * monotonic clock. A timestamp's true age is at least the lesser of that duration and its apparent
 * age. Comparing the replicas' clocks would not reveal a jump, because one faulty time server can
 * make all of them jump.
 */
public final class JumpDetectingClock {

    static final long TOLERANCE_MILLIS = 1_000;

    private static final long NANOS_PER_MILLI = 1_000_000;

    private final LongSupplier nanos;
    private final LongSupplier wallMillis;
    private long lastJumpNanos;

    /** The lowest wall-clock estimate so far of the moment {@link #lastJumpNanos}. */
    private long lastJumpWallMillis;

    JumpDetectingClock(LongSupplier nanos, LongSupplier wallMillis) {
        this.nanos = nanos;
        this.wallMillis = wallMillis;
        this.lastJumpNanos = nanos.getAsLong();
        this.lastJumpWallMillis = wallMillis.getAsLong();
    }

    /** Reads the wall clock, and checks it for a forward jump. */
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

    /** The time since the last forward jump, or since the shard started. */
    public long millisSinceLastJump() {
        long _ = wallMillis();
        return (nanos.getAsLong() - lastJumpNanos) / NANOS_PER_MILLI;
    }
}

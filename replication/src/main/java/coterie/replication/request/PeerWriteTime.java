package coterie.replication.request;

/**
 * How long the fastest other replica usually takes to acknowledge a write. A local writer is late
 * only by comparison: if all disks are slow, or the machine is overloaded, forwarding gains
 * nothing.
 */
final class PeerWriteTime {

    static final long MIN_LATE_NANOS = 10_000_000L;

    private static final int LATE_FACTOR = 3;
    private static final double SMOOTHING = 0.05;

    private double meanNanos = MIN_LATE_NANOS;

    void add(long nanos) {
        meanNanos += SMOOTHING * (nanos - meanNanos);
    }

    /** After waiting so long for the local writer, a write is better coordinated elsewhere. */
    long lateAfterNanos() {
        return Math.max(MIN_LATE_NANOS, (long) (LATE_FACTOR * meanNanos));
    }
}

package coterie.simulator.check;

/**
 * A fingerprint of all events of a run, in order. The same seed must produce the same fingerprint;
 * a difference reveals nondeterminism.
 */
public final class TraceHash {

    private static final long GOLDEN_RATIO = 0x9E37_79B9_7F4A_7C15L;

    private final TraceListener listener;
    private long hash = GOLDEN_RATIO;
    private long eventCount;

    public TraceHash(TraceListener listener) {
        this.listener = listener;
    }

    void record(long nanos, String event, String details) {
        mix(nanos);
        mix(event.hashCode());
        mix(details.hashCode());
        eventCount++;
        listener.onEvent(nanos, event, details);
    }

    /** Records an event with a binary payload. */
    void record(long nanos, String event, byte[] bytes) {
        long sum = bytes.length;
        for (byte b : bytes) {
            sum = 31 * sum + b;
        }
        mix(sum);
        record(nanos, event, bytes.length + " bytes");
    }

    // Uses the finalizer of SplitMix64 (Steele, Lea and Flood, OOPSLA 2014), so that each input bit
    // affects all output bits.
    private void mix(long value) {
        long z = hash * 31 + value + GOLDEN_RATIO;
        z = (z ^ (z >>> 30)) * 0xBF58_476D_1CE4_E5B9L;
        z = (z ^ (z >>> 27)) * 0x94D0_49BB_1331_11EBL;
        hash = z ^ (z >>> 31);
    }

    public long hash() {
        return hash;
    }

    public long eventCount() {
        return eventCount;
    }
}

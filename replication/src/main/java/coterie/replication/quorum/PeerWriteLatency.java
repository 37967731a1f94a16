package coterie.replication.quorum;

import coterie.ring.NodeId;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;

/**
 * Tracks how long the fastest other replica usually takes to acknowledge a write. Local storage
 * counts as slow only relative to that time: if all disks are slow, or the machine is overloaded,
 * forwarding gains nothing.
 */
final class PeerWriteLatency {

    static final long MIN_SLOW_THRESHOLD_NANOS = 10_000_000L;

    /** Applies until a peer has shown what to expect. */
    private static final long INITIAL_SLOW_THRESHOLD_NANOS = 200_000_000L;

    private static final int SLOW_THRESHOLD_MULTIPLIER = 3;
    private static final double SMOOTHING = 0.05;

    private final Map<NodeId, Long> lastAckNanos = new HashMap<>();
    private double meanNanos = MIN_SLOW_THRESHOLD_NANOS;

    void recordAck(NodeId peer, long nowNanos) {
        lastAckNanos.put(peer, nowNanos);
    }

    /**
     * Orders peers by how recently they acknowledged a write. Only write acknowledgements count,
     * because a peer with a stalled or full disk still replies to other requests.
     */
    Comparator<NodeId> latestAckFirst() {
        return Comparator.comparingLong(
                        (NodeId peer) -> lastAckNanos.getOrDefault(peer, Long.MIN_VALUE))
                .reversed();
    }

    void recordLatency(long nanos) {
        meanNanos += SMOOTHING * (nanos - meanNanos);
    }

    /** How long a write waits for local storage before it is redirected to another coordinator. */
    long slowThresholdNanos() {
        return Math.max(
                lastAckNanos.isEmpty() ? INITIAL_SLOW_THRESHOLD_NANOS : MIN_SLOW_THRESHOLD_NANOS,
                (long) (SLOW_THRESHOLD_MULTIPLIER * meanNanos));
    }
}

package coterie.replication.quorum;

import coterie.ring.NodeId;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks how long the fastest other replica usually takes to acknowledge a write. Local storage
 * counts as slow only relative to that time: if all disks are slow, or the machine is overloaded,
 * forwarding gains nothing.
 */
final class PeerWriteLatency {

    static final long MIN_SLOW_THRESHOLD_NANOS = 10_000_000L;

    private static final int SLOW_THRESHOLD_MULTIPLIER = 3;
    private static final double SMOOTHING = 0.05;

    private final Map<NodeId, Long> lastAckNanos = new HashMap<>();
    private double meanNanos = MIN_SLOW_THRESHOLD_NANOS;

    void recordAck(NodeId peer, long nowNanos) {
        lastAckNanos.put(peer, nowNanos);
    }

    /**
     * Returns the peer that acknowledged a write most recently, or null if none has. Only write
     * acknowledgements count, because a peer with a stalled or full disk still replies to other
     * requests.
     */
    @Nullable NodeId lastToAcknowledge(List<NodeId> peers) {
        return peers.stream()
                .filter(lastAckNanos::containsKey)
                .max(Comparator.comparing(peer -> lastAckNanos.getOrDefault(peer, 0L)))
                .orElse(null);
    }

    void recordLatency(long nanos) {
        meanNanos += SMOOTHING * (nanos - meanNanos);
    }

    /** How long a write waits for local storage before it is redirected to another coordinator. */
    long slowThresholdNanos() {
        return Math.max(MIN_SLOW_THRESHOLD_NANOS, (long) (SLOW_THRESHOLD_MULTIPLIER * meanNanos));
    }
}

package coterie.replication.quorum;

import coterie.ring.NodeId;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * How long the fastest other replica usually takes to acknowledge a write. A local writer is late
 * only by comparison: if all disks are slow, or the machine is overloaded, forwarding gains
 * nothing.
 */
final class PeerWriteLatency {

    static final long MIN_SLOW_THRESHOLD_NANOS = 10_000_000L;

    private static final int SLOW_THRESHOLD_MULTIPLIER = 3;
    private static final double SMOOTHING = 0.05;

    private final Map<NodeId, Long> lastAckNanos = new HashMap<>();
    private double meanNanos = MIN_SLOW_THRESHOLD_NANOS;

    /** A peer has acknowledged a write. */
    void recordAck(NodeId peer, long nowNanos) {
        lastAckNanos.put(peer, nowNanos);
    }

    /**
     * The one of these peers that has acknowledged a write most recently, or null if none has. A
     * peer whose disk is stalled or full still responds to everything else.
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

    /** After waiting so long for the local writer, a write is better coordinated elsewhere. */
    long slowThresholdNanos() {
        return Math.max(MIN_SLOW_THRESHOLD_NANOS, (long) (SLOW_THRESHOLD_MULTIPLIER * meanNanos));
    }
}

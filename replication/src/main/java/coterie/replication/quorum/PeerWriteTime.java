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
final class PeerWriteTime {

    static final long MIN_LATE_NANOS = 10_000_000L;

    private static final int LATE_FACTOR = 3;
    private static final double SMOOTHING = 0.05;

    private final Map<NodeId, Long> storedNanos = new HashMap<>();
    private double meanNanos = MIN_LATE_NANOS;

    /** A peer has acknowledged a write. */
    void stored(NodeId peer, long nowNanos) {
        storedNanos.put(peer, nowNanos);
    }

    /**
     * The one of these peers that has acknowledged a write most recently, or null if none has. A
     * peer whose disk is stalled or full still responds to everything else.
     */
    @Nullable NodeId latestToStore(List<NodeId> peers) {
        return peers.stream()
                .filter(storedNanos::containsKey)
                .max(Comparator.comparing(peer -> storedNanos.getOrDefault(peer, 0L)))
                .orElse(null);
    }

    void add(long nanos) {
        meanNanos += SMOOTHING * (nanos - meanNanos);
    }

    /** After waiting so long for the local writer, a write is better coordinated elsewhere. */
    long lateAfterNanos() {
        return Math.max(MIN_LATE_NANOS, (long) (LATE_FACTOR * meanNanos));
    }
}

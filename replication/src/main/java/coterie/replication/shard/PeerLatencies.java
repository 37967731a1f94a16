package coterie.replication.shard;

import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Tracks each peer's recent response times as one shard sees them, and which peers have fallen
 * silent.
 *
 * <p>The mean ranks the peers. The 95th percentile sets the delay before a read is hedged (Dean and
 * Barroso, "The Tail at Scale", CACM 2013). The percentile is estimated in constant space, with
 * proportional steps: one step up for a slower reply, and a nineteenth of a step down for a faster
 * one (Ma, Muthukrishnan and Sandler, "Frugal Streaming", 2014).
 *
 * <p>A connection to a stalled node stays open for seconds. Its overdue replies reveal the stall
 * much earlier.
 */
public final class PeerLatencies {

    /** The bounds of the delay before a read is hedged. */
    static final long MIN_HEDGE_NANOS = 1_000_000;

    static final long MAX_HEDGE_NANOS = 500_000_000;

    /**
     * A peer counts as unresponsive after a request has waited this long without any reply from it.
     */
    public static final long UNRESPONSIVE_AFTER_NANOS = 500_000_000L;

    /** The fallback delay is at most the request's timeout divided by this number. */
    private static final int FALLBACK_DELAY_DIVISOR = 3;

    /**
     * After this time, a missing reply is assumed lost and the peer counts as responsive again. The
     * transport would have closed a completely silent connection by then.
     */
    static final long REPLY_LOST_AFTER_NANOS = 6_000_000_000L;

    /** How long a stale peer is ranked last among the reachable peers. */
    private static final long STALE_PENALTY_NANOS = 1_000_000_000L;

    private static final long MIN_STALL_NANOS = 50_000_000;
    private static final int STALL_FACTOR = 4;
    private static final long INITIAL_ESTIMATE_NANOS = 10_000_000;
    private static final double MEAN_SMOOTHING = 0.1;
    private static final double PERCENTILE_STEP = 0.05;
    private static final double UP_TO_DOWN_STEP_RATIO = 19;

    private final Map<NodeId, PeerStats> peers = new TreeMap<>();

    private static final class PeerStats {
        private double meanNanos = INITIAL_ESTIMATE_NANOS;
        private double p95Nanos = INITIAL_ESTIMATE_NANOS;
        private boolean hasReplied;
        private long lastReplyNanos;
        private boolean isReplyPending;
        private long pendingSinceNanos;
        private boolean wasStale;
        private long staleAtNanos;
        private @Nullable Long stallEndNanos;

        long replyWaitNanos(long now) {
            long waitNanos = isReplyPending ? now - pendingSinceNanos : 0;
            return waitNanos > REPLY_LOST_AFTER_NANOS ? 0 : waitNanos;
        }
    }

    /**
     * Returns how long a request with this timeout waits for a reply before it tries another node.
     */
    public static long fallbackDelayNanos(long timeoutNanos) {
        return Math.min(UNRESPONSIVE_AFTER_NANOS, timeoutNanos / FALLBACK_DELAY_DIVISOR);
    }

    /** Records a request to which a prompt reply is expected. */
    void onRequestSent(NodeId peer, long now) {
        PeerStats stats = peers.computeIfAbsent(peer, _ -> new PeerStats());
        if (!stats.isReplyPending || now - stats.pendingSinceNanos > REPLY_LOST_AFTER_NANOS) {
            stats.isReplyPending = true;
            stats.pendingSinceNanos = now;
        }
    }

    /** Records any reply, including a late one. */
    void onReply(NodeId peer, long now) {
        PeerStats stats = peers.computeIfAbsent(peer, _ -> new PeerStats());
        stats.hasReplied = true;
        stats.lastReplyNanos = now;
        stats.isReplyPending = false;
    }

    /**
     * Records that the peer has lost or missed writes: its reply was unverified, or it received a
     * hint. Its next replies are probably stale too, and each would cost a read another round trip
     * and a repair.
     */
    public void markStale(NodeId peer, long now) {
        PeerStats stats = peers.computeIfAbsent(peer, _ -> new PeerStats());
        stats.wasStale = true;
        stats.staleAtNanos = now;
    }

    /** Stops expecting replies from the peer. */
    void onDisconnected(NodeId peer) {
        PeerStats stats = peers.get(peer);
        if (stats != null) {
            stats.hasReplied = false;
            stats.isReplyPending = false;
        }
    }

    /** Whether the time since the peer's last reply is within its 95th percentile latency. */
    public boolean hasRepliedRecently(NodeId peer, long now) {
        PeerStats stats = peers.get(peer);
        return stats != null && stats.hasReplied && now - stats.lastReplyNanos <= stats.p95Nanos;
    }

    boolean isUnresponsive(NodeId peer, long now) {
        PeerStats stats = peers.get(peer);
        return stats != null && stats.replyWaitNanos(now) >= UNRESPONSIVE_AFTER_NANOS;
    }

    /**
     * The replies that one stall has delayed count as one sample, or they would inflate the
     * estimates long after it.
     */
    void recordLatency(NodeId peer, long sentNanos, long now) {
        PeerStats stats = peers.computeIfAbsent(peer, _ -> new PeerStats());
        Long stallEndNanos = stats.stallEndNanos;
        if (stallEndNanos == null || sentNanos - stallEndNanos >= 0) {
            if (now - sentNanos
                    > Math.max((double) MIN_STALL_NANOS, STALL_FACTOR * stats.p95Nanos)) {
                stats.stallEndNanos = now;
            }
            recordLatency(peer, now - sentNanos);
        }
    }

    void recordLatency(NodeId peer, long nanos) {
        PeerStats stats = peers.computeIfAbsent(peer, _ -> new PeerStats());
        stats.meanNanos += MEAN_SMOOTHING * (nanos - stats.meanNanos);
        double step = PERCENTILE_STEP * stats.p95Nanos;
        stats.p95Nanos += nanos > stats.p95Nanos ? step : -step / UP_TO_DOWN_STEP_RATIO;
        stats.p95Nanos = Math.clamp(stats.p95Nanos, MIN_HEDGE_NANOS, MAX_HEDGE_NANOS);
    }

    /** The recent mean latency, or the initial estimate for a peer that has not replied yet. */
    double meanNanos(NodeId peer) {
        PeerStats stats = peers.get(peer);
        return stats == null ? INITIAL_ESTIMATE_NANOS : stats.meanNanos;
    }

    /**
     * Returns the nodes in the order in which to contact them: this node, then reachable peers by
     * expected latency, then the rest. A peer with an overdue reply is ranked by the time waited so
     * far, and a stale peer by {@link #UNRESPONSIVE_AFTER_NANOS}.
     */
    List<NodeId> rankByLatency(
            List<NodeId> nodes, NodeId self, Predicate<NodeId> isReachable, long now) {
        List<NodeId> order = new ArrayList<>(nodes);
        order.sort((first, second) -> {
            int byReachability = Boolean.compare(isReachable.test(second), isReachable.test(first));
            return byReachability != 0
                    ? byReachability
                    : Double.compare(
                            expectedNanos(first, self, now), expectedNanos(second, self, now));
        });
        return order;
    }

    private double expectedNanos(NodeId target, NodeId self, long now) {
        if (target.equals(self)) {
            return 0;
        }
        PeerStats stats = peers.get(target);
        if (stats == null) {
            return INITIAL_ESTIMATE_NANOS;
        }
        if (stats.wasStale && now - stats.staleAtNanos < STALE_PENALTY_NANOS) {
            return UNRESPONSIVE_AFTER_NANOS;
        }
        long waitNanos = stats.replyWaitNanos(now);
        return waitNanos > stats.p95Nanos
                ? Math.max((double) waitNanos, stats.meanNanos)
                : stats.meanNanos;
    }

    /** How long to wait for the peer before another replica is queried as well. */
    public long hedgeAfterNanos(NodeId peer) {
        PeerStats stats = peers.get(peer);
        return stats == null ? INITIAL_ESTIMATE_NANOS : (long) stats.p95Nanos;
    }

    /** How long to wait for the peer before a request takes a costlier way around it. */
    public long stallThresholdNanos(NodeId peer) {
        return MIN_STALL_NANOS + hedgeAfterNanos(peer);
    }
}

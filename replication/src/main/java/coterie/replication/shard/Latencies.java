package coterie.replication.shard;

import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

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
public final class Latencies {

    /** The least and the most time to wait before a read is hedged. */
    static final long MIN_HEDGE_NANOS = 1_000_000;

    static final long MAX_HEDGE_NANOS = 500_000_000;

    /** So long may a peer owe its answers until it counts as out of reach. */
    public static final long MAX_SILENCE_NANOS = 500_000_000L;

    /** The share of a request's time after which its timeout ends anyway. */
    private static final int TIMEOUT_SHARE = 3;

    /**
     * Whoever has owed one for longer, and is still connected, is there: the answer was lost. By
     * then the transport has given up a connection on which nothing is heard.
     */
    static final long LOST_RESPONSE_NANOS = 6_000_000_000L;

    /** For so long a peer is asked last that was found to be behind. */
    private static final long BEHIND_NANOS = 1_000_000_000L;

    private static final long FIRST_GUESS_NANOS = 10_000_000;
    private static final double MEAN_WEIGHT = 0.1;
    private static final double STEP = 0.05;
    private static final double ABOVE_TO_BELOW = 19;

    private final Map<NodeId, Peer> peers = new TreeMap<>();

    private static final class Peer {
        private double meanNanos = FIRST_GUESS_NANOS;
        private double percentileNanos = FIRST_GUESS_NANOS;
        private boolean wasHeard;
        private long heardNanos;
        private boolean owes;
        private long owesSinceNanos;
        private boolean wasBehind;
        private long behindNanos;

        long silentNanos(long now) {
            long silent = owes ? now - owesSinceNanos : 0;
            return silent > LOST_RESPONSE_NANOS ? 0 : silent;
        }
    }

    /** How long a request of so much time waits for a silent node until it asks another one. */
    public static long waitNanos(long timeoutNanos) {
        return Math.min(MAX_SILENCE_NANOS, timeoutNanos / TIMEOUT_SHARE);
    }

    /** The peer was asked something to which it owes an answer at once. */
    void asked(NodeId peer, long now) {
        Peer asked = peers.computeIfAbsent(peer, _ -> new Peer());
        if (!asked.owes || now - asked.owesSinceNanos > LOST_RESPONSE_NANOS) {
            asked.owes = true;
            asked.owesSinceNanos = now;
        }
    }

    /** The peer has answered something, be it late. */
    void heard(NodeId peer, long now) {
        Peer heard = peers.computeIfAbsent(peer, _ -> new Peer());
        heard.wasHeard = true;
        heard.heardNanos = now;
        heard.owes = false;
    }

    /**
     * The peer has forgotten writes or missed them: its reply did not count, or it took a hint. Its
     * next replies will hardly do, and each would cost a read one more round trip and a repair.
     */
    public void behind(NodeId peer, long now) {
        Peer heard = peers.computeIfAbsent(peer, _ -> new Peer());
        heard.wasBehind = true;
        heard.behindNanos = now;
    }

    /** The connection broke: what the peer was asked it will not answer any more. */
    void lost(NodeId peer) {
        Peer lost = peers.get(peer);
        if (lost != null) {
            lost.wasHeard = false;
            lost.owes = false;
        }
    }

    /** Whether the peer has shown within its usual latency that it is there. */
    public boolean wasJustHeard(NodeId peer, long now) {
        Peer seen = peers.get(peer);
        return seen != null && seen.wasHeard && now - seen.heardNanos <= seen.percentileNanos;
    }

    /** Whether the peer has owed every answer for so long that others are to be asked. */
    boolean isSilent(NodeId peer, long now) {
        Peer seen = peers.get(peer);
        return seen != null && seen.silentNanos(now) >= MAX_SILENCE_NANOS;
    }

    void observe(NodeId peer, long nanos) {
        Peer seen = peers.computeIfAbsent(peer, _ -> new Peer());
        seen.meanNanos += MEAN_WEIGHT * (nanos - seen.meanNanos);
        double step = STEP * seen.percentileNanos;
        seen.percentileNanos += nanos > seen.percentileNanos ? step : -step / ABOVE_TO_BELOW;
        seen.percentileNanos = Math.clamp(seen.percentileNanos, MIN_HEDGE_NANOS, MAX_HEDGE_NANOS);
    }

    /** The recent mean in nanoseconds; a guess for a peer that has not answered yet. */
    double meanNanos(NodeId peer) {
        Peer seen = peers.get(peer);
        return seen == null ? FIRST_GUESS_NANOS : seen.meanNanos;
    }

    /**
     * The nodes in the order in which a request asks them: this one, then those in reach, the
     * quickest first. Whoever owes an answer for longer than usual is as slow as that, and one that
     * is behind as slow as a peer in reach can be.
     */
    List<NodeId> inOrderOfAsking(
            List<NodeId> nodes, NodeId self, Predicate<NodeId> isReachable, long now) {
        List<NodeId> order = new ArrayList<>(nodes);
        order.sort((one, other) -> {
            int byReach = Boolean.compare(isReachable.test(other), isReachable.test(one));
            return byReach != 0
                    ? byReach
                    : Double.compare(
                            expectedNanos(one, self, now), expectedNanos(other, self, now));
        });
        return order;
    }

    private double expectedNanos(NodeId target, NodeId self, long now) {
        if (target.equals(self)) {
            return 0;
        }
        Peer seen = peers.get(target);
        if (seen == null) {
            return FIRST_GUESS_NANOS;
        }
        if (seen.wasBehind && now - seen.behindNanos < BEHIND_NANOS) {
            return MAX_SILENCE_NANOS;
        }
        long silent = seen.silentNanos(now);
        return silent > seen.percentileNanos
                ? Math.max((double) silent, seen.meanNanos)
                : seen.meanNanos;
    }

    /** How long to wait for the peer before another one is asked as well. */
    public long hedgeAfterNanos(NodeId peer) {
        Peer seen = peers.get(peer);
        return seen == null ? FIRST_GUESS_NANOS : (long) seen.percentileNanos;
    }
}

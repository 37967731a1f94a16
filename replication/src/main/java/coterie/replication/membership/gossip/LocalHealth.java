package coterie.replication.membership.gossip;

import coterie.replication.shard.Event;

/**
 * This node's local health score, which measures how far it can trust its own probes (Lifeguard,
 * §4.1).
 *
 * <p>To a node that is short of CPU or network, every peer looks slow. The more signs there are
 * that the node itself is slow, the longer it waits before it suspects a peer.
 */
final class LocalHealth {

    private final GossipPort port;
    private final int maxScore;
    private int score;

    LocalHealth(GossipPort port, int maxScore) {
        this.port = port;
        this.maxScore = maxScore;
    }

    /** So many signs that this node is slow itself. */
    void degrade(int penalty) {
        int previousScore = score;
        score = Math.min(maxScore, score + penalty);
        if (score > previousScore) {
            port.recordEvent(Event.LOCAL_HEALTH_LOWERED);
        }
    }

    /** A sign that this node is quick enough. */
    void improve() {
        if (score > 0 && --score == 0) {
            port.recordEvent(Event.LOCAL_HEALTH_RESTORED);
        }
    }

    /** A time, stretched as this node's health demands. */
    long scaleInterval(long nanos) {
        return nanos * (score + 1);
    }

    int score() {
        return score;
    }
}

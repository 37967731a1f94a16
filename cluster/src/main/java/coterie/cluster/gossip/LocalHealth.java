package coterie.cluster.gossip;

import coterie.cluster.environment.Event;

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

    /** Increases the score after signs that this node is slow. A score of 0 is healthy. */
    void degrade(int penalty) {
        int previousScore = score;
        score = Math.min(maxScore, score + penalty);
        if (score > previousScore) {
            port.recordEvent(Event.LOCAL_HEALTH_LOWERED);
        }
    }

    /** Decreases the score after a successful probe. */
    void improve() {
        if (score > 0 && --score == 0) {
            port.recordEvent(Event.LOCAL_HEALTH_RESTORED);
        }
    }

    /** Lengthens a duration according to the score. */
    long scaleInterval(long nanos) {
        return nanos * (score + 1);
    }

    int score() {
        return score;
    }
}

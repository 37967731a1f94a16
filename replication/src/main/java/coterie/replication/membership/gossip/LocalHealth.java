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
    private final int worst;
    private int score;

    LocalHealth(GossipPort port, int worst) {
        this.port = port;
        this.worst = worst;
    }

    /** So many signs that this node is slow itself. */
    void lower(int signs) {
        int before = score;
        score = Math.min(worst, score + signs);
        if (score > before) {
            port.happened(Event.LOCAL_HEALTH_LOWERED);
        }
    }

    /** A sign that this node is quick enough. */
    void raise() {
        if (score > 0 && --score == 0) {
            port.happened(Event.LOCAL_HEALTH_RESTORED);
        }
    }

    /** A time, stretched as this node's health demands. */
    long stretched(long nanos) {
        return nanos * (score + 1);
    }

    int score() {
        return score;
    }
}

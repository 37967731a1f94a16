package coterie.cluster.transport;

import coterie.ring.NodeId;

/** The faults and distances that a development cluster adds to one node's links. Thread-safe. */
public interface SimulatedNetwork {

    SimulatedNetwork NONE = new SimulatedNetwork() {};

    /** Whether the node keeps no connection to the peer, and ignores its messages. */
    default boolean isBlocked(NodeId peer) {
        return false;
    }

    /** How long the node holds each message for the peer, including heartbeats. */
    default long delayNanos(NodeId peer) {
        return 0;
    }
}

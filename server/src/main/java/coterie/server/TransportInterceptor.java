package coterie.server;

import coterie.cluster.environment.Environment;
import coterie.ring.NodeId;
import coterie.storage.Mailbox;

/**
 * A hook that intercepts messages between a node's shards and its transport. By default it does
 * nothing. Experiments use it to delay or observe the traffic between nodes.
 *
 * <p>Messages of the metadata log and requests from non-members bypass it.
 */
public interface TransportInterceptor {

    /** Passes all messages through unchanged. */
    TransportInterceptor NONE = new TransportInterceptor() {};

    /**
     * Returns the environment through which a shard sends messages.
     *
     * @param transport the shard's real environment
     * @param mailbox runs tasks on the shard's thread, the only one that may use the environment
     */
    default Environment wrapOutgoing(NodeId self, Environment transport, Mailbox mailbox) {
        return transport;
    }
}

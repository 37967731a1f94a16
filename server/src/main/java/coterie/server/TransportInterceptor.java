package coterie.server;

import coterie.replication.shard.Environment;
import coterie.replication.shard.PeerListener;
import coterie.ring.NodeId;
import coterie.storage.Mailbox;

/**
 * A hook that intercepts messages between a node's shards and its transport. By default it does
 * nothing. Experiments use it to delay or observe the traffic between nodes.
 *
 * <p>Messages of the metadata log and requests from non-members bypass it.
 */
public interface TransportInterceptor {

    /** The shards speak and hear as the transport has it. */
    TransportInterceptor NONE = new TransportInterceptor() {};

    /**
     * What a shard of the node sends through.
     *
     * @param transport the shard's own
     * @param mailbox of the shard, where alone the environment may be used
     */
    default Environment wrapOutgoing(NodeId self, Environment transport, Mailbox mailbox) {
        return transport;
    }

    /** What the node hears through. */
    default PeerListener wrapIncoming(NodeId self, PeerListener node) {
        return node;
    }
}

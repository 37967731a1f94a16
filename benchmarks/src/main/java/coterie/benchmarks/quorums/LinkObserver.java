package coterie.benchmarks.quorums;

import coterie.replication.shard.PeerListener;
import coterie.replication.transport.message.Message;
import coterie.ring.NodeId;

/** Observes the messages between the nodes of one process. It may be called on any thread. */
interface LinkObserver {

    /** Who does not care. */
    LinkObserver NONE =
            new LinkObserver() {
                @Override
                public void onSend(NodeId from, NodeId to, Message message) {}

                @Override
                public PeerListener wrapListener(NodeId self, PeerListener listener) {
                    return listener;
                }
            };

    /** A node begins to send a message to another one; the link's delay is still to come. */
    void onSend(NodeId from, NodeId to, Message message);

    /** What the node hears through. */
    PeerListener wrapListener(NodeId self, PeerListener listener);
}

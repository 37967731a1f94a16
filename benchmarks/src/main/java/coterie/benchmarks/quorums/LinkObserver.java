package coterie.benchmarks.quorums;

import coterie.replication.shard.PeerListener;
import coterie.replication.transport.message.Message;
import coterie.ring.NodeId;

/** Observes the messages between the nodes of one process. It may be called on any thread. */
interface LinkObserver {

    /** Ignores all messages. */
    LinkObserver NONE =
            new LinkObserver() {
                @Override
                public void onSend(NodeId from, NodeId to, Message message) {}

                @Override
                public PeerListener wrapListener(NodeId self, PeerListener listener) {
                    return listener;
                }
            };

    /** Called when a node sends a message to another node, before the link's delay is applied. */
    void onSend(NodeId from, NodeId to, Message message);

    /** Wraps a node's listener, to observe the messages that the node receives. */
    PeerListener wrapListener(NodeId self, PeerListener listener);
}

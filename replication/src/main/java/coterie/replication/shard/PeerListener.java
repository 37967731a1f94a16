package coterie.replication.shard;

import coterie.replication.transport.message.Message;
import coterie.ring.Epoch;
import coterie.ring.NodeId;

/** Receives messages and connection events from the peer transport. Thread-safe. */
public interface PeerListener {

    /** A message has come from a peer that passed the handshake. */
    void onMessage(NodeId from, Message message);

    /** A connection to the peer stands, and its handshake was accepted. */
    void onConnected(NodeId peer);

    /**
     * The last connection to the peer is gone, or could not be made, or it is no peer any more, or
     * not at the same address. What was sent and not answered may be lost.
     */
    void onDisconnected(NodeId peer);

    /**
     * A peer rejects this node as a former member: one that has left the cluster or was removed,
     * and whose name is never given again. It comes after each attempt to connect that ends so, and
     * is what one peer says, over a connection on which nobody proves a name.
     *
     * @param peer the peer that was called
     * @param detail what it said, for an operator
     */
    void onRejectedAsFormerMember(NodeId peer, String detail);

    /**
     * One who is no member, as far as this node knows, says that it belongs to the cluster, and
     * goes by a newer ring. It is rejected; but this node may have missed, or forgotten, that it
     * came. It is what a stranger says, and proves nothing.
     */
    default void onUnknownNodeWithNewerEpoch(NodeId unknownNode, Epoch epoch) {}
}

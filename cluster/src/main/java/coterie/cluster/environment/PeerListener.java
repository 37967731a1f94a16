package coterie.cluster.environment;

import coterie.cluster.message.Message;
import coterie.ring.Epoch;
import coterie.ring.NodeId;

/** Receives messages and connection events from the peer transport. Thread-safe. */
public interface PeerListener {

    /** Called for each message from a peer that passed the handshake. */
    void onMessage(NodeId from, Message message);

    /** Called when a connection is established and its handshake was accepted. */
    void onConnected(NodeId peer);

    /**
     * Called when the last connection to the peer closes or cannot be established, or the peer is
     * removed or changes its address. Requests without a reply may be lost.
     */
    void onDisconnected(NodeId peer);

    /**
     * Called each time that a peer rejects a connection because this node has left the cluster or
     * was removed. A former member's id is never reused.
     *
     * @param detail the peer's explanation, for the operator
     */
    void onRejectedAsFormerMember(NodeId peer, String detail);

    /**
     * Called when an unknown node claims to be a member and to have a newer ring. Its connection is
     * rejected, but this node may have missed the join, or lost its record of it. The claim is
     * unverified.
     */
    default void onUnknownNodeWithNewerEpoch(NodeId unknownNode, Epoch epoch) {}

    /** The peer knows that another data directory has taken the place of this node's. */
    default void onRejectedAsReplaced(NodeId peer) {}
}

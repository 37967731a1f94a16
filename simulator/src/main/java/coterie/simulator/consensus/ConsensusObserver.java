package coterie.simulator.consensus;

import coterie.consensus.LogMessage;
import coterie.consensus.LogNotification;
import coterie.consensus.member.LogEvent;
import coterie.consensus.member.StateWrite;
import coterie.ring.NodeId;

/** Observes the events of a consensus run as they happen. */
interface ConsensusObserver {

    /** A leader has worked this out; it may not be on its disk yet. */
    default void onDecided(NodeId node, LogNotification.Learned chosen) {}

    /** A message left. */
    void onSent(NodeId from, NodeId to, LogMessage message, boolean lost);

    /** A node's disk has this. */
    default void onStored(NodeId node, StateWrite record) {}

    /** A node was told this. */
    void onNotification(
            NodeId node, LogNotification notification, RecordingStateMachine stateMachine);

    /** A node counted this. */
    default void onEvent(NodeId node, LogEvent event) {}

    /** Something was done to a node, or it did something by itself. */
    default void onHostAction(NodeId node, String description) {}

    /** A node has stopped: something was impossible. */
    void onException(NodeId node, RuntimeException cause);
}

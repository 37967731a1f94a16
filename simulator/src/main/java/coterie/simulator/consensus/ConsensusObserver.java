package coterie.simulator.consensus;

import coterie.consensus.LogMessage;
import coterie.consensus.LogNotification;
import coterie.consensus.member.LogEvent;
import coterie.consensus.member.StateWrite;
import coterie.ring.NodeId;

/** Observes the events of a consensus run as they happen. */
interface ConsensusObserver {

    /** A leader has found that an entry is chosen. The entry may not be on its disk yet. */
    default void onDecided(NodeId node, LogNotification.Learned chosen) {}

    void onSent(NodeId from, NodeId to, LogMessage message, boolean lost);

    /** A write has reached a node's disk. */
    default void onStored(NodeId node, StateWrite record) {}

    void onNotification(
            NodeId node, LogNotification notification, RecordingStateMachine stateMachine);

    default void onEvent(NodeId node, LogEvent event) {}

    /** A host has started, crashed, paused, proposed an entry, or similar. */
    default void onHostAction(NodeId node, String description) {}

    /** A node has thrown an exception, and stops. */
    void onException(NodeId node, RuntimeException cause);
}

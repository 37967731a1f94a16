package coterie.simulator.consensus;

import coterie.consensus.LogMessage;
import coterie.consensus.LogNotification;
import coterie.consensus.member.LogEvent;
import coterie.consensus.member.StateWrite;
import coterie.ring.NodeId;

/** Observes the events of a consensus run as they happen. */
interface ConsensusObserver {

    /** A leader has worked this out; it may not be on its disk yet. */
    default void decided(NodeId node, LogNotification.Learned chosen) {}

    /** A message left. */
    void sent(NodeId from, NodeId to, LogMessage message, boolean lost);

    /** A node's disk has this. */
    default void stored(NodeId node, StateWrite record) {}

    /** A node was told this. */
    void noticed(NodeId node, LogNotification notice, RecordingStateMachine ledger);

    /** A node counted this. */
    default void counted(NodeId node, LogEvent event) {}

    /** Something was done to a node, or it did something by itself. */
    default void happened(NodeId node, String what) {}

    /** A node has stopped: something was impossible. */
    void broke(NodeId node, RuntimeException why);
}

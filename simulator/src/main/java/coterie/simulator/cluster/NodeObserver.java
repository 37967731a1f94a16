package coterie.simulator.cluster;

import coterie.cluster.api.GetRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.environment.Event;
import coterie.cluster.status.Freshness;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.row.RecordLookup;
import coterie.storage.update.Change;
import coterie.storage.update.UpdateOutcome;
import java.util.function.Consumer;

/** Observes the messages, storage operations and events of the nodes in a run, as they happen. */
public interface NodeObserver {

    /** Ignores everything. */
    NodeObserver NONE = new NodeObserver() {};

    /** A node sends a message to another one, or to itself. */
    default void onSent(NodeId from, NodeId to, Packet packet) {}

    /** A message will not arrive. */
    default void onLost(NodeId from, NodeId to, Packet packet) {}

    /** A node's engine has read a record. */
    default void onRead(NodeId node, Key key, RecordLookup lookup) {}

    /** A node's engine has computed the change to a record, and starts to sync it. */
    default void onMerged(NodeId node, Key key, Change change) {}

    /** An update of a node's engine has ended. */
    default void onCompleted(NodeId node, Key key, UpdateOutcome outcome) {}

    /** Whether the nodes check every read, or none. Checks change the course of a run. */
    default boolean wantsReadChecks() {
        return false;
    }

    /** A client sends a read. The returned listener gets its outcome. */
    default Consumer<ReadOutcome> onClientRead(NodeId node, GetRequest read) {
        return _ -> {};
    }

    default void onReadChecked(GetRequest read, Freshness freshness) {}

    /** A node has recorded an event. */
    default void onEvent(NodeId node, Event event) {}
}

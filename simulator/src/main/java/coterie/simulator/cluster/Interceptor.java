package coterie.simulator.cluster;

import coterie.cluster.message.Message;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.StorageEngine;
import coterie.storage.scan.TableScan;
import coterie.storage.update.CommitStep;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Lets a test use keys of its own, and alter what nodes send and what their engines do. */
interface Interceptor {
    /** Changes nothing. */
    Interceptor NONE = new Interceptor() {};

    /** Whether the test checks this key itself, instead of a {@code KeyHistory}. */
    default boolean isCheckedByTest(Key key) {
        return false;
    }

    /** Returns the message to send, or null to drop it. */
    default @Nullable Message alterOutgoing(NodeId from, NodeId to, Message message) {
        return message;
    }

    /** Returns the step to apply. Called only for keys that the test checks itself. */
    default CommitStep alterStep(NodeId node, CommitStep step) {
        return step;
    }

    /** Runs a scan. */
    default <P> void scan(
            NodeId node, StorageEngine engine, TableScan<P> scan, Consumer<@Nullable P> listener) {
        engine.scan(scan, listener);
    }
}

package coterie.cluster.membership.log;

import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.paxos.PaxosLog;
import coterie.ring.NodeId;

/**
 * Receives the results and events of a node's {@link MetadataLog}, on the first shard's mailbox.
 */
public interface MetadataLogListener {

    /** Called with new metadata once it is durable on this node. */
    void onMetadataChanged(ClusterMetadata state);

    /** Counts one of the rare events in {@link PaxosLog#EVENTS}. */
    void recordEvent(Enum<?> event);

    /**
     * Called when a chosen command or a peer's snapshot could not be decoded, and was skipped.
     *
     * @param reason an explanation for the operator
     */
    void onUndecodable(String reason);

    /** See {@code ClusterChanges.mayUpgrade}. Callable from any thread. */
    default boolean mayUpgrade() {
        return true;
    }

    /**
     * Whether metadata that {@linkplain ClusterMetadata#needsMigration needs a migration} may be
     * raised without an operator, although some members may be absent. Callable from any thread.
     */
    default boolean mayMigrate() {
        return true;
    }

    /** See {@code ClusterChanges.runsLatestVersion}. Callable from any thread. */
    default boolean runsLatestVersion(NodeId member) {
        return true;
    }
}

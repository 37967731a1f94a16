package coterie.replication.membership;

import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.membership.paxos.PaxosLog;
import coterie.ring.NodeId;
import java.util.List;

/**
 * Receives the results and events of a node's {@link MetadataLog}, on the first shard's mailbox.
 */
public interface MetadataLogListener {

    /** This holds from now on; this node's disk has it. */
    void onMetadataChanged(ClusterMetadata state);

    /** Something rare happened, to be counted: one of {@link PaxosLog#EVENTS}. */
    void recordEvent(Enum<?> event);

    /**
     * A command that was chosen, or a state that a peer sent, makes no sense to this program: it
     * was passed over.
     *
     * @param reason for an operator
     */
    void onUndecodable(String reason);

    /**
     * Whether every member supports the version, and none holds its upgrade. From any thread.
     *
     * @param deadMembers members that need not support it if they are disconnected
     */
    default boolean allSupport(ClusterVersion version, List<NodeId> deadMembers) {
        return true;
    }
}

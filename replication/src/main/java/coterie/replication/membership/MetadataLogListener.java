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
    void agreed(ClusterMetadata state);

    /** Something rare happened, to be counted: one of {@link PaxosLog#EVENTS}. */
    void happened(Enum<?> event);

    /**
     * A command that was chosen, or a state that a peer sent, makes no sense to this program: it
     * was passed over.
     *
     * @param why for an operator
     */
    void notUnderstood(String why);

    /**
     * Whether every member supports the version, and none holds its upgrade. From any thread.
     *
     * @param dead members that need not support it if they are disconnected
     */
    default boolean allSupport(ClusterVersion version, List<NodeId> dead) {
        return true;
    }
}

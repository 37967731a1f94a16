package coterie.replication.membership;

import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.membership.metadata.Command;
import coterie.ring.NodeId;
import java.util.List;
import java.util.function.Consumer;

/** Changes the cluster metadata through one node. Thread-safe. */
public interface ClusterChanges {

    /**
     * Proposes a command to the metadata log.
     *
     * @param timeoutNanos how long to try
     * @param listener receives the result once, on a shard's mailbox
     */
    void propose(Command command, long timeoutNanos, Consumer<ProposalResult> listener);

    /** The log's leader and voters, as far as this node knows. */
    MetadataLogView metadataLog();

    /**
     * Whether the cluster has the version, or could be upgraded to it now.
     *
     * @param deadMembers members that the command removes as dead, and that need not support the
     *     version
     */
    default boolean allSupport(ClusterVersion version, List<NodeId> deadMembers) {
        return true;
    }
}

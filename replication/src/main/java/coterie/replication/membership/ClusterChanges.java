package coterie.replication.membership;

import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.membership.metadata.Command;
import coterie.ring.NodeId;
import java.util.List;
import java.util.function.Consumer;

/** Changes the cluster metadata through one node. Thread-safe. */
public interface ClusterChanges {

    /**
     * Has a command agreed on.
     *
     * @param timeoutNanos how long to try
     * @param listener hears once how it ended, on the mailbox of a shard
     */
    void propose(Command command, long timeoutNanos, Consumer<ProposalResult> listener);

    /** Who agrees, as far as this node knows. */
    MetadataLogView metadataLog();

    /**
     * Whether the cluster has the version, or could be upgraded to it now.
     *
     * @param deadMembers members that the command gives up
     */
    default boolean allSupport(ClusterVersion version, List<NodeId> deadMembers) {
        return true;
    }
}

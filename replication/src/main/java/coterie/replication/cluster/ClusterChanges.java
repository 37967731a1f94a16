package coterie.replication.cluster;

import coterie.replication.agreed.Command;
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
     * Whether commands may be proposed that version 0.2.0 would skip.
     *
     * @param dead members that the command gives up
     */
    default boolean mayUseNewestFormat(List<NodeId> dead) {
        return true;
    }
}

package coterie.server;

import coterie.replication.membership.StoredLogSummary;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.ring.ClusterId;
import coterie.ring.NodeId;
import java.nio.file.Path;

/**
 * A stopped node and its state of the metadata log, as input to a recovery.
 *
 * @param bootstrapId the bootstrap id of its cluster
 * @param node its id
 * @param path its data directory, or the file to which its state was exported on another machine
 * @param isLocal whether {@code path} is the data directory, so that a new generation can be
 *     written to it
 * @param log its state of the metadata log
 */
public record Survivor(
        ClusterId bootstrapId, NodeId node, Path path, boolean isLocal, StoredLogSummary log) {

    /** The id by which its cluster is known: its own one, or that of its founding until then. */
    ClusterId effectiveClusterId() {
        ClusterMetadata metadata = log.state();
        ClusterId uniqueId = metadata == null ? null : metadata.id();
        return uniqueId == null ? bootstrapId : uniqueId;
    }

    /**
     * Whether both may be of one cluster; a node may not have heard yet of the cluster's own id.
     */
    boolean mayShareClusterWith(Survivor other) {
        boolean bothHaveUniqueId =
                !effectiveClusterId().equals(bootstrapId)
                        && !other.effectiveClusterId().equals(other.bootstrapId());
        return bootstrapId.equals(other.bootstrapId())
                && (!bothHaveUniqueId || effectiveClusterId().equals(other.effectiveClusterId()));
    }
}

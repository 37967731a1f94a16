package coterie.server.directory;

import coterie.cluster.membership.log.StoredLogSummary;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.ring.ClusterId;
import coterie.ring.NodeId;
import java.nio.file.Path;

/**
 * A stopped node and its state of the metadata log, as input to a recovery.
 *
 * @param bootstrapId the bootstrap id of its cluster
 * @param path its data directory, or the file to which its state was exported on another machine
 * @param isLocal whether {@code path} is the data directory, so that the recovered log can be
 *     written to it
 */
public record Survivor(
        ClusterId bootstrapId, NodeId node, Path path, boolean isLocal, StoredLogSummary log) {

    /** Returns the cluster's unique id, or its bootstrap id if none has been assigned yet. */
    ClusterId effectiveClusterId() {
        ClusterMetadata metadata = log.state();
        ClusterId uniqueId = metadata == null ? null : metadata.id();
        return uniqueId == null ? bootstrapId : uniqueId;
    }

    /** Compares the unique cluster ids only if both nodes have already learned theirs. */
    boolean mayShareClusterWith(Survivor other) {
        boolean bothHaveUniqueId =
                !effectiveClusterId().equals(bootstrapId)
                        && !other.effectiveClusterId().equals(other.bootstrapId());
        return bootstrapId.equals(other.bootstrapId())
                && (!bothHaveUniqueId || effectiveClusterId().equals(other.effectiveClusterId()));
    }
}

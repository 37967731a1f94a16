package coterie.server;

import coterie.replication.membership.StoredLogSummary;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.ring.ClusterId;
import coterie.ring.NodeId;
import java.nio.file.Path;

/**
 * A stopped node and its state of the metadata log, as input to a recovery.
 *
 * @param cluster the bootstrap id of its cluster
 * @param node its id
 * @param path its data directory, or the file to which its state was exported on another machine
 * @param isHere whether {@code path} is the data directory, so that a new generation can be written
 *     to it
 * @param knows its state of the metadata log
 */
public record Survivor(
        ClusterId cluster, NodeId node, Path path, boolean isHere, StoredLogSummary knows) {

    /** The id by which its cluster is known: its own one, or that of its founding until then. */
    ClusterId knownAs() {
        ClusterMetadata state = knows.state();
        ClusterId own = state == null ? null : state.id();
        return own == null ? cluster : own;
    }

    /**
     * Whether both may be of one cluster; a node may not have heard yet of the cluster's own id.
     */
    boolean goesWith(Survivor other) {
        boolean isNamed = !knownAs().equals(cluster) && !other.knownAs().equals(other.cluster());
        return cluster.equals(other.cluster()) && (!isNamed || knownAs().equals(other.knownAs()));
    }
}

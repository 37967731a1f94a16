package coterie.server;

import coterie.replication.agreed.AgreedState;
import coterie.replication.cluster.Recollection;
import coterie.ring.ClusterId;
import coterie.ring.NodeId;
import java.nio.file.Path;

/**
 * A node that does not run, and what it knows of its cluster's agreement.
 *
 * @param cluster the id of its cluster's founding
 * @param node which one it is
 * @param path its data folder, or the file to which another machine exported what it knows
 * @param isHere whether it is the folder, so that a new generation can be written there
 * @param knows what it knows
 */
public record Survivor(
        ClusterId cluster, NodeId node, Path path, boolean isHere, Recollection knows) {

    /** The id by which its cluster is known: its own one, or that of its founding until then. */
    ClusterId knownAs() {
        AgreedState state = knows.state();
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

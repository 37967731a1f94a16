package coterie.cluster.membership;

import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.migration.StoredMetadata;
import coterie.consensus.Bytes;
import coterie.consensus.Snapshot;
import coterie.consensus.Voters;
import coterie.ring.NodeId;
import java.util.List;

/** Builds the initial snapshot and voter set of a new cluster's metadata log. */
public final class BootstrapSnapshot {

    private BootstrapSnapshot() {}

    /**
     * The log's first snapshot, which is identical on all initial members with the same
     * configuration.
     *
     * @param initial the state before the first command
     * @param maxVoters an odd number
     */
    public static Snapshot snapshot(ClusterMetadata initial, int maxVoters) {
        List<NodeId> initialMembers = List.copyOf(initial.membership().states().keySet());
        Bytes state = Bytes.copyOf(StoredMetadata.encode(initial));
        return Snapshot.initial(Voters.initial(voters(initialMembers, maxVoters)), state);
    }

    /**
     * Picks the largest odd number of members up to the limit, because an even number tolerates no
     * additional failure.
     */
    public static List<NodeId> voters(List<NodeId> initialMembers, int maxVoters) {
        int count = Math.min(maxVoters, initialMembers.size());
        return initialMembers.subList(0, count % 2 == 0 ? count - 1 : count);
    }
}

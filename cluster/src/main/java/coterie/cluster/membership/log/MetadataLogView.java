package coterie.cluster.membership.log;

import coterie.ring.NodeId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The leader and voters of the metadata log, as one node sees them.
 *
 * @param leader the leader, or null if none is known
 * @param voters the voters, sorted by name
 */
public record MetadataLogView(@Nullable NodeId leader, List<NodeId> voters) {

    public MetadataLogView {
        voters = List.copyOf(voters);
    }
}

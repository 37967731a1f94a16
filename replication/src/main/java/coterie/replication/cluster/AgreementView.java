package coterie.replication.cluster;

import coterie.ring.NodeId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The leader and voters of the metadata log, as one node sees them.
 *
 * @param leader the leader, or null if none is known
 * @param voters the voters, sorted by name
 */
public record AgreementView(@Nullable NodeId leader, List<NodeId> voters) {

    /** Nobody is known to agree on anything. */
    public static final AgreementView NOBODY = new AgreementView(null, List.of());

    public AgreementView {
        voters = List.copyOf(voters);
    }
}

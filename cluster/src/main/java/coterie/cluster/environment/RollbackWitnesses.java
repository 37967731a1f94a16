package coterie.cluster.environment;

import coterie.cluster.message.PositionReport;
import coterie.ring.NodeId;
import java.util.List;

/**
 * Supplies this node's storage position, and the members that record it for rollback detection.
 * Thread-safe.
 */
public interface RollbackWitnesses {

    /** The connected members that accept this node's position, in the order of their names. */
    List<NodeId> connectedWitnesses();

    /** This node's current position. */
    PositionReport positionReport();
}

package coterie.replication.shard;

import coterie.replication.message.Position;
import coterie.ring.NodeId;
import java.util.List;

/** The members that remember how far this node's storage has progressed. From any thread. */
public interface Witnesses {

    /** The connected members that accept this node's position, in the order of their names. */
    List<NodeId> witnesses();

    /** This node's current position. */
    Position position();
}

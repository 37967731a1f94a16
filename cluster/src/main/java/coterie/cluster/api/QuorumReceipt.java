package coterie.cluster.api;

import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.ring.Target;
import java.util.List;

/**
 * The replicas that responded to a request.
 *
 * @param replicas the nodes that had replied or acknowledged, in order of arrival, each fallback
 *     with the primary that it replaced
 * @param required how many the request needed
 * @param coordinator the node that coordinated
 * @param epoch the ring epoch that the coordinator used
 */
public record QuorumReceipt(List<Target> replicas, int required, NodeId coordinator, Epoch epoch) {}

package coterie.ring;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * A replica that a node must drop after a ring change: the reverse of an {@link IncomingReplica}.
 *
 * @param partition the replica's partition
 * @param node the node that drops the replica
 * @param position the node's position in the new preference list, or {@link
 *     IncomingReplica#MAX_REPLICAS} if it is not among the first {@code MAX_REPLICAS} nodes
 * @param previousPosition its position in the old list
 */
public record OutgoingReplica(
        PartitionId partition, NodeId node, int position, int previousPosition) {

    /** Returns the replicas to drop, ordered by partition and previous position. */
    public static List<OutgoingReplica> between(Ring before, Ring after) {
        List<OutgoingReplica> outgoing = new ArrayList<>();
        for (IncomingReplica reversed :
                IncomingReplica.between(/* before= */ after, /* after= */ before)) {
            if (reversed.gainsRecords()) {
                outgoing.add(
                        new OutgoingReplica(
                                reversed.partition(),
                                reversed.node(),
                                reversed.previousPosition(),
                                reversed.position()));
            }
        }
        return List.copyOf(outgoing);
    }

    /** Returns the nodes that must drop at least one replica. */
    static SortedSet<NodeId> nodes(Ring before, Ring after) {
        SortedSet<NodeId> nodes = new TreeSet<>();
        for (OutgoingReplica replica : between(before, after)) {
            nodes.add(replica.node());
        }
        return nodes;
    }
}

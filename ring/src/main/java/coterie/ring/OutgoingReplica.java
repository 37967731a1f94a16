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
 *     IncomingReplica#MAX_REPLICAS} if it is not among that many
 * @param previousPosition its position in the old list
 */
public record OutgoingReplica(
        PartitionId partition, NodeId node, int position, int previousPosition) {

    /** The replicas to be dropped, by partition and former place. */
    public static List<OutgoingReplica> between(Ring before, Ring after) {
        List<OutgoingReplica> outgoing = new ArrayList<>();
        for (IncomingReplica reversed :
                IncomingReplica.between(/* before= */ after, /* after= */ before)) {
            outgoing.add(
                    new OutgoingReplica(
                            reversed.partition(),
                            reversed.node(),
                            reversed.previousPosition(),
                            reversed.position()));
        }
        return List.copyOf(outgoing);
    }

    /** Who has something to drop. */
    static SortedSet<NodeId> nodes(Ring before, Ring after) {
        SortedSet<NodeId> nodes = new TreeSet<>();
        for (OutgoingReplica replica : between(before, after)) {
            nodes.add(replica.node());
        }
        return nodes;
    }

    /**
     * How many copies the records have at most that the node no longer holds: those of more are its
     * own as before.
     */
    public int maxDroppedReplicaCount() {
        return position;
    }
}

package coterie.ring;

import java.util.ArrayList;
import java.util.List;

/**
 * A replica that a node must acquire in a ring change, because the node moves up in a partition's
 * preference list.
 *
 * <p>A record with N copies is stored on the first N nodes of the list. A node that moves from
 * position 5 to position 1, counted from 0, therefore lacks the records with 2 to 5 copies, and
 * already has those with more.
 *
 * @param partition the replica's partition
 * @param node the node that acquires the replica
 * @param position the node's position in the new list, from 0
 * @param previousPosition its position in the old list, or {@link #MAX_REPLICAS} if it was not
 *     among that many
 */
public record IncomingReplica(
        PartitionId partition, NodeId node, int position, int previousPosition) {

    /** How many places of a preference list may hold records: the greatest N. */
    public static final int MAX_REPLICAS = PreferenceLists.MAX_CACHED_N;

    /**
     * @throws IllegalArgumentException where the node does not come to the front
     */
    public IncomingReplica {
        if (position < 0 || position >= previousPosition || previousPosition > MAX_REPLICAS) {
            throw new IllegalArgumentException(
                    node + " does not arrive from place " + previousPosition + " at " + position);
        }
    }

    /** The replicas to be made, by partition and place. */
    public static List<IncomingReplica> between(Ring before, Ring after) {
        List<IncomingReplica> incoming = new ArrayList<>();
        for (PartitionId partition : before.partitioner().all()) {
            List<NodeId> oldNodes = replicaNodes(before, partition);
            List<NodeId> newNodes = replicaNodes(after, partition);
            for (int position = 0; position < newNodes.size(); position++) {
                int oldIndex = oldNodes.indexOf(newNodes.get(position));
                int previousPosition = oldIndex < 0 ? MAX_REPLICAS : oldIndex;
                if (position < previousPosition) {
                    incoming.add(
                            new IncomingReplica(
                                    partition, newNodes.get(position), position, previousPosition));
                }
            }
        }
        return List.copyOf(incoming);
    }

    /**
     * Those who have, until now, what the node lacks.
     *
     * @param before the ring of then
     */
    public List<NodeId> sources(Ring before) {
        List<NodeId> oldNodes = replicaNodes(before, partition);
        return oldNodes.subList(0, Math.min(oldNodes.size(), previousPosition));
    }

    /**
     * How many copies a record must have at least, for this node to be one of its replicas to be,
     * and the one at that place of the list before to be one of its replicas until now.
     */
    public int minSharedReplicaCount(int sourcePosition) {
        return Math.max(position, sourcePosition) + 1;
    }

    static List<NodeId> replicaNodes(Ring ring, PartitionId partition) {
        return ring.preferenceList(partition, MAX_REPLICAS).primaries();
    }
}

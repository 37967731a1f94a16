package coterie.ring;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A replica that a node must acquire in a ring change, because the node moves up in a partition's
 * preference list.
 *
 * <p>A record with N replicas is stored on the first N nodes of the list. A node that moves from
 * position 5 to position 1, counted from 0, therefore lacks the records with N from 2 to 5, and
 * already has those with a larger N.
 *
 * <p>A node that moves up only in the global list already stores the records. But it may have
 * missed writes, because it was in none of their quorums. It is therefore repaired like a new
 * replica.
 *
 * @param partition the replica's partition
 * @param node the node that acquires the replica
 * @param position the node's position in its new local list, from 0
 * @param previousPosition its position in the old list, or {@link #MAX_REPLICAS} if it was not
 *     among the first {@code MAX_REPLICAS} nodes
 * @param maxReplicaCount the largest N for which the node becomes a primary, in either list
 */
public record IncomingReplica(
        PartitionId partition,
        NodeId node,
        int position,
        int previousPosition,
        int maxReplicaCount) {

    /**
     * The maximum N, and therefore the number of positions in a preference list that can store
     * records.
     */
    public static final int MAX_REPLICAS = Replicas.MAX_COUNT;

    /**
     * @throws IllegalArgumentException if a position is out of range, or the node does not move up
     *     in the list
     */
    public IncomingReplica {
        if (position < 0
                || position >= maxReplicaCount
                || Math.max(previousPosition, maxReplicaCount) > MAX_REPLICAS) {
            throw new IllegalArgumentException(
                    node
                            + " cannot move up in the preference list from position "
                            + previousPosition
                            + " to "
                            + position);
        }
    }

    /** Returns the replicas to create, ordered by partition and position. */
    public static List<IncomingReplica> between(Ring before, Ring after) {
        List<IncomingReplica> incoming = new ArrayList<>();
        for (PartitionId partition : before.partitioner().all()) {
            for (NodeId node : after.replicas(partition).nodes()) {
                IncomingReplica replica =
                        of(partition, node, before.replicas(partition), after.replicas(partition));
                if (replica != null) {
                    incoming.add(replica);
                }
            }
        }
        return List.copyOf(incoming);
    }

    /** Returns null unless the node moves up in its local list or in the global list. */
    public static @Nullable IncomingReplica of(
            PartitionId partition, NodeId node, Replicas before, Replicas after) {
        int maxReplicaCount = 0;
        if (after.position(node) < before.position(node)) {
            maxReplicaCount = before.position(node);
        }
        if (after.globalPosition(node) < before.globalPosition(node)) {
            maxReplicaCount = Math.max(maxReplicaCount, before.globalPosition(node));
        }
        return maxReplicaCount == 0
                ? null
                : new IncomingReplica(
                        partition,
                        node,
                        after.position(node),
                        before.position(node),
                        maxReplicaCount);
    }

    /** Whether the node must store records that it did not store before. */
    public boolean gainsRecords() {
        return position < previousPosition;
    }

    /**
     * Returns the other nodes, in all regions, that store the records that this node may lack.
     *
     * @param before the ring before the change
     */
    public List<NodeId> sources(Ring before) {
        return before.replicas(partition).nodes(maxReplicaCount).stream()
                .filter(source -> !source.equals(node))
                .toList();
    }

    /**
     * Returns the smallest N for which this node is a replica in the new ring and the source node
     * is a replica in the old ring.
     *
     * @param sourcePosition the source node's position in the old preference list
     */
    public int minSharedReplicaCount(int sourcePosition) {
        return Math.max(position, sourcePosition) + 1;
    }
}

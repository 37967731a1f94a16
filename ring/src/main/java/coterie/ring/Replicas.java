package coterie.ring;

import java.util.List;

/**
 * The nodes that store a partition's records in one ring. A node stores a record if its
 * <em>position</em> is below the record's replica count (N). Immutable.
 */
public final class Replicas {

    /** The maximum N, and the position of a node that stores nothing. */
    public static final int MAX_COUNT = PreferenceLists.MAX_CACHED_N;

    public static final Replicas NONE = new Replicas(List.of());

    private final List<NodeId> nodes;

    private Replicas(List<NodeId> nodes) {
        this.nodes = nodes;
    }

    /**
     * @param preferenceOrder the nodes of a preference list, whose indexes are their positions
     */
    public static Replicas of(List<NodeId> preferenceOrder) {
        return new Replicas(
                List.copyOf(
                        preferenceOrder.subList(0, Math.min(MAX_COUNT, preferenceOrder.size()))));
    }

    /** The replicas for any N, by ascending position. */
    public List<NodeId> nodes() {
        return nodes;
    }

    /** The replicas of a record with this N, by ascending position. */
    public List<NodeId> nodes(int replicaCount) {
        return nodes.subList(0, Math.min(replicaCount, nodes.size()));
    }

    /** The one replica that proposes purges and folds. It stores every record. */
    public NodeId first() {
        return nodes.getFirst();
    }

    /** The replicas of a record with this N, except the {@link #first}. */
    public List<NodeId> followers(int replicaCount) {
        List<NodeId> replicas = nodes(replicaCount);
        return replicas.subList(1, replicas.size());
    }

    /** Returns the node's position from 0, or {@link #MAX_COUNT} if it is not a replica. */
    public int position(NodeId node) {
        int index = nodes.indexOf(node);
        return index < 0 ? MAX_COUNT : index;
    }

    /** Whether the node is a replica for any N. */
    public boolean contains(NodeId node) {
        return nodes.contains(node);
    }

    /** Whether the node stores the records with this N. */
    public boolean contains(NodeId node, int replicaCount) {
        return position(node) < Math.min(replicaCount, MAX_COUNT);
    }
}

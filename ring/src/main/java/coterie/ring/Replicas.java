package coterie.ring;

import java.util.ArrayList;
import java.util.List;

/**
 * The nodes that store a partition's records in one ring, in all regions. Immutable.
 *
 * <p>A node stores a record if its <em>position</em>, its index in its own region's preference
 * list, is below the record's replica count (N). Each region therefore has N replicas.
 */
public final class Replicas {

    /** The maximum N, and the position of a node that stores nothing. */
    public static final int MAX_COUNT = PreferenceLists.MAX_CACHED_N;

    public static final Replicas NONE = of(List.of());

    private final List<NodeId> nodes;

    /** For each N from 0, how many nodes have a position below it. */
    private final int[] counts = new int[MAX_COUNT + 1];

    /**
     * @param localOrders the preference order of each region, oldest region first
     */
    Replicas(List<List<NodeId>> localOrders) {
        for (int n = 1; n <= MAX_COUNT; n++) {
            for (List<NodeId> order : localOrders) {
                counts[n] += Math.min(n, order.size());
            }
        }
        nodes = List.copyOf(interleave(localOrders).subList(0, counts[MAX_COUNT]));
    }

    /** The replicas of a cluster with one region. */
    public static Replicas of(List<NodeId> preferenceOrder) {
        return new Replicas(List.of(preferenceOrder));
    }

    /** Returns the first node of each list, then the second of each, and so on. */
    static List<NodeId> interleave(List<List<NodeId>> lists) {
        int total = lists.stream().mapToInt(List::size).sum();
        List<NodeId> interleaved = new ArrayList<>(total);
        for (int position = 0; interleaved.size() < total; position++) {
            for (List<NodeId> list : lists) {
                if (position < list.size()) {
                    interleaved.add(list.get(position));
                }
            }
        }
        return List.copyOf(interleaved);
    }

    /** The replicas for any N, in the order of the global preference list. */
    public List<NodeId> nodes() {
        return nodes;
    }

    /** The replicas of a record with this N, in the order of the global preference list. */
    public List<NodeId> nodes(int replicaCount) {
        return nodes.subList(0, counts[Math.min(replicaCount, MAX_COUNT)]);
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
        int position = index < 0 ? MAX_COUNT : 0;
        while (position < MAX_COUNT && counts[position + 1] <= index) {
            position++;
        }
        return position;
    }

    /** Returns the node's index in the global preference list, but at most {@link #MAX_COUNT}. */
    int globalPosition(NodeId node) {
        int index = nodes.indexOf(node);
        return index < 0 ? MAX_COUNT : Math.min(index, MAX_COUNT);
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

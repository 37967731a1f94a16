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
 * @param place the node's position in the new list, from 0
 * @param formerPlace its position in the old list, or {@link #PLACES} if it was not among that many
 */
public record IncomingReplica(PartitionId partition, NodeId node, int place, int formerPlace) {

    /** How many places of a preference list may hold records: the greatest N. */
    public static final int PLACES = PreferenceLists.MAX_KEPT_N;

    /**
     * @throws IllegalArgumentException where the node does not come to the front
     */
    public IncomingReplica {
        if (place < 0 || place >= formerPlace || formerPlace > PLACES) {
            throw new IllegalArgumentException(
                    node + " does not arrive from place " + formerPlace + " at " + place);
        }
    }

    /** The replicas to be made, by partition and place. */
    public static List<IncomingReplica> between(Ring before, Ring after) {
        List<IncomingReplica> arrivals = new ArrayList<>();
        for (PartitionId partition : before.partitioner().all()) {
            List<NodeId> old = places(before, partition);
            List<NodeId> next = places(after, partition);
            for (int place = 0; place < next.size(); place++) {
                int former = old.indexOf(next.get(place));
                int formerPlace = former < 0 ? PLACES : former;
                if (place < formerPlace) {
                    arrivals.add(
                            new IncomingReplica(partition, next.get(place), place, formerPlace));
                }
            }
        }
        return List.copyOf(arrivals);
    }

    /**
     * Those who have, until now, what the node lacks.
     *
     * @param before the ring of then
     */
    public List<NodeId> sources(Ring before) {
        List<NodeId> old = places(before, partition);
        return old.subList(0, Math.min(old.size(), formerPlace));
    }

    /**
     * How many copies a record must have at least, for this node to be one of its replicas to be,
     * and the one at that place of the list before to be one of its replicas until now.
     */
    public int commonCopies(int placeOfSource) {
        return Math.max(place, placeOfSource) + 1;
    }

    static List<NodeId> places(Ring ring, PartitionId partition) {
        return ring.preferenceList(partition, PLACES).primaries();
    }
}

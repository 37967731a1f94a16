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
 * @param place the node's position in the new preference list, or {@link IncomingReplica#PLACES} if
 *     it is not among that many
 * @param formerPlace its position in the old list
 */
public record OutgoingReplica(PartitionId partition, NodeId node, int place, int formerPlace) {

    /** The replicas to be dropped, by partition and former place. */
    public static List<OutgoingReplica> between(Ring before, Ring after) {
        List<OutgoingReplica> departures = new ArrayList<>();
        for (IncomingReplica back :
                IncomingReplica.between(/* before= */ after, /* after= */ before)) {
            departures.add(
                    new OutgoingReplica(
                            back.partition(), back.node(), back.formerPlace(), back.place()));
        }
        return List.copyOf(departures);
    }

    /** Who has something to drop. */
    static SortedSet<NodeId> nodes(Ring before, Ring after) {
        SortedSet<NodeId> nodes = new TreeSet<>();
        for (OutgoingReplica departure : between(before, after)) {
            nodes.add(departure.node());
        }
        return nodes;
    }

    /**
     * How many copies the records have at most that the node no longer holds: those of more are its
     * own as before.
     */
    public int maxCopies() {
        return place;
    }
}

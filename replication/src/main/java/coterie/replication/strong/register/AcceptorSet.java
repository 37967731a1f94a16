package coterie.replication.strong.register;

import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The acceptors of a strong key: its primaries in the current ring, and during a ring change also
 * in the next ring. A quorum is a majority of each list.
 *
 * @param lists the primaries in the current ring, and in the next one if there is one
 */
public record AcceptorSet(List<List<NodeId>> lists) {

    public AcceptorSet {
        lists = List.copyOf(lists);
    }

    /** All of them, each once, in the order of the lists. */
    public List<NodeId> members() {
        if (lists.size() == 1) {
            return lists.getFirst();
        }
        Set<NodeId> members = new LinkedHashSet<>();
        lists.forEach(members::addAll);
        return new ArrayList<>(members);
    }

    /** How many are a majority of the present list. */
    public int majority() {
        return lists.getFirst().size() / 2 + 1;
    }

    /** Whether these are a quorum. */
    public boolean isQuorum(Predicate<NodeId> counted) {
        return isQuorum(counted, counted);
    }

    /**
     * Whether these are a quorum that knows all that was chosen: in a list to come, a replica
     * counts whether or not it is whole, for there is nothing yet that only such lists have chosen.
     */
    boolean isQuorum(Predicate<NodeId> counted, Predicate<NodeId> whole) {
        for (int i = 0; i < lists.size(); i++) {
            List<NodeId> list = lists.get(i);
            Predicate<NodeId> counts = i == 0 ? whole : counted;
            int found = 0;
            for (NodeId node : list) {
                found += counts.test(node) ? 1 : 0;
            }
            if (found <= list.size() / 2) {
                return false;
            }
        }
        return true;
    }

    /**
     * From how many whole replicas of the present list one must have learned to know all that was
     * chosen: as many as are in every majority.
     */
    public int sources() {
        int n = lists.getFirst().size();
        return n - n / 2;
    }
}

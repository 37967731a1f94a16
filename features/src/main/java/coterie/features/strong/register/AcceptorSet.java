package coterie.features.strong.register;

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
 * @param primariesByRing the primaries in the current ring, and in the next one if there is one
 */
public record AcceptorSet(List<List<NodeId>> primariesByRing) {

    public AcceptorSet {
        primariesByRing = List.copyOf(primariesByRing);
    }

    /** The distinct acceptors, in the order of the lists. */
    public List<NodeId> members() {
        if (primariesByRing.size() == 1) {
            return primariesByRing.getFirst();
        }
        Set<NodeId> members = new LinkedHashSet<>();
        primariesByRing.forEach(members::addAll);
        return new ArrayList<>(members);
    }

    /** The size of a majority of the current ring's primaries. */
    public int majority() {
        return primariesByRing.getFirst().size() / 2 + 1;
    }

    /** Whether the matching nodes form a majority of each list. */
    public boolean isQuorum(Predicate<NodeId> hasResponded) {
        return isQuorum(hasResponded, hasResponded);
    }

    /**
     * Whether the nodes form a quorum that is certain to know the chosen state. In the current ring
     * only complete replicas count. In the next ring any replica counts, because no state has yet
     * been chosen by that ring alone.
     */
    boolean isQuorum(Predicate<NodeId> hasResponded, Predicate<NodeId> hasRespondedAndIsComplete) {
        for (int i = 0; i < primariesByRing.size(); i++) {
            List<NodeId> primaries = primariesByRing.get(i);
            Predicate<NodeId> isCounted = i == 0 ? hasRespondedAndIsComplete : hasResponded;
            int count = 0;
            for (NodeId node : primaries) {
                count += isCounted.test(node) ? 1 : 0;
            }
            if (count <= primaries.size() / 2) {
                return false;
            }
        }
        return true;
    }

    /**
     * The number of complete current primaries from which a new replica must fetch: enough to
     * intersect every majority.
     */
    public int requiredCatchUpSources() {
        int primaryCount = primariesByRing.getFirst().size();
        return primaryCount - primaryCount / 2;
    }
}

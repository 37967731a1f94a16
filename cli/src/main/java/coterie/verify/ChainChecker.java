package coterie.verify;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks the history of one key for linearizability. Each value carries its position in the write
 * order, so no search for an order is needed. The history is linearizable if each position has one
 * value that was really written, and no operation returns an earlier position than was known when
 * it started. Each check returns the violation, or null. Thread-safe.
 */
final class ChainChecker {

    /**
     * A value of the key.
     *
     * @param place its position in the key's history, from 1
     * @param write distinguishes the writes that competed for a position
     */
    record Link(long place, int write) {
        static final Link NONE = new Link(0, 0);

        Link later(Link other) {
            return other.place > place ? other : this;
        }
    }

    private final String key;
    private final Set<Link> possible = new HashSet<>(Set.of(Link.NONE));
    private final Map<Long, Link> certain = new HashMap<>();
    private final Map<Long, Integer> triesByPlace = new HashMap<>();
    private long known;
    private int writes;

    ChainChecker(String key) {
        this.key = key;
    }

    String key() {
        return key;
    }

    /** The last place that some answer has shown; to be asked before a request is sent. */
    synchronized long known() {
        return known;
    }

    /** A write for that place is about to be sent. */
    synchronized Link begin(long place) {
        Link link = new Link(place, ++writes);
        possible.add(link);
        triesByPlace.merge(place, 1, Integer::sum);
        return link;
    }

    /** The same for the next place, where the key has a single writer. */
    synchronized Link beginNext() {
        return begin(writes + 1L);
    }

    synchronized @Nullable String read(long knownBefore, Link link) {
        if (!possible.contains(link)) {
            return key + " has " + link + ", which no client wrote or whose write was rejected";
        }
        Link other = certain.putIfAbsent(link.place(), link);
        known = Math.max(known, link.place());
        if (other != null && !other.equals(link)) {
            return key + " has had both " + other + " and " + link;
        }
        return link.place() < knownBefore
                ? key + " returned " + link + " after position " + knownBefore + " was known"
                : null;
    }

    synchronized @Nullable String written(long knownBefore, Link link) {
        String breach = read(knownBefore, link);
        return breach == null && link.place() == knownBefore
                ? key + " accepted " + link + " after that position was known to be taken"
                : breach;
    }

    /** The cluster says that the write has not taken effect, and never will. */
    synchronized @Nullable String rejected(Link link) {
        possible.remove(link);
        triesByPlace.merge(link.place(), -1, Integer::sum);
        return link.equals(certain.get(link.place()))
                ? key + " rejected " + link + ", which was later read"
                : null;
    }

    /** The same, since another write has taken the place. */
    synchronized @Nullable String lost(Link link) {
        String breach = rejected(link);
        known = Math.max(known, link.place());
        return triesByPlace.getOrDefault(link.place(), 0) == 0
                ? key + " rejected " + link + ", although no other write can have its position"
                : breach;
    }
}

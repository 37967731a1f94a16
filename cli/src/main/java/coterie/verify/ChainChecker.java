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
     * A value of the key, and one link in the chain of its writes.
     *
     * @param place its position in the key's history, from 1
     * @param write a sequence number that distinguishes the writes that competed for a position
     */
    record Link(long place, int write) {
        static final Link NONE = new Link(0, 0);

        Link newerOf(Link other) {
            return other.place > place ? other : this;
        }
    }

    private final String setting;
    private final String key;
    private final Set<Link> possibleLinks = new HashSet<>(Set.of(Link.NONE));
    private final Map<Long, Link> confirmedLinks = new HashMap<>();
    private final Map<Long, Integer> attemptsByPosition = new HashMap<>();
    private long knownPosition;
    private int writeCount;

    /**
     * @param setting names the consistency of the key's requests in a history
     */
    ChainChecker(String setting, String key) {
        this.setting = setting;
        this.key = key;
    }

    String setting() {
        return setting;
    }

    String key() {
        return key;
    }

    /**
     * Returns the highest position that any response has shown. Call it before sending a request.
     */
    synchronized long knownPosition() {
        return knownPosition;
    }

    /** Registers a write for this position. Call it before sending the write. */
    synchronized Link beginWrite(long position) {
        Link link = new Link(position, ++writeCount);
        possibleLinks.add(link);
        attemptsByPosition.merge(position, 1, Integer::sum);
        return link;
    }

    /** Registers a write for the next position. Valid only if the key has a single writer. */
    synchronized Link beginNextWrite() {
        return beginWrite(writeCount + 1L);
    }

    synchronized @Nullable String checkRead(long positionKnownAtStart, Link link) {
        if (!possibleLinks.contains(link)) {
            return key + " has " + link + ", which no client wrote or whose write was rejected";
        }
        Link other = confirmedLinks.putIfAbsent(link.place(), link);
        knownPosition = Math.max(knownPosition, link.place());
        if (other != null && !other.equals(link)) {
            return key + " has had both " + other + " and " + link;
        }
        return link.place() < positionKnownAtStart
                ? key
                        + " returned "
                        + link
                        + " after position "
                        + positionKnownAtStart
                        + " was known"
                : null;
    }

    synchronized @Nullable String checkAcknowledgedWrite(long positionKnownAtStart, Link link) {
        String violation = checkRead(positionKnownAtStart, link);
        return violation == null && link.place() == positionKnownAtStart
                ? key + " accepted " + link + " after that position was known to be taken"
                : violation;
    }

    /** Checks a write that, according to the cluster, has not taken effect and never will. */
    synchronized @Nullable String checkRejectedWrite(Link link) {
        possibleLinks.remove(link);
        attemptsByPosition.merge(link.place(), -1, Integer::sum);
        return link.equals(confirmedLinks.get(link.place()))
                ? key + " rejected " + link + ", which was later read"
                : null;
    }

    /** Checks a write that was rejected because another write took its position. */
    synchronized @Nullable String checkConflictingWrite(Link link) {
        String violation = checkRejectedWrite(link);
        knownPosition = Math.max(knownPosition, link.place());
        return attemptsByPosition.getOrDefault(link.place(), 0) == 0
                ? key + " rejected " + link + ", although no other write can have its position"
                : violation;
    }
}

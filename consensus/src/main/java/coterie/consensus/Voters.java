package coterie.consensus;

import coterie.ring.NodeId;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The voting members of the log, each with the incarnation under which its votes count.
 *
 * <p>A voter that loses its disk loses its votes. It restarts under a new incarnation, which does
 * not count until a log entry admits it. Until then, the voter is equivalent to a failed one.
 *
 * @param incarnations the incarnation of each voter, sorted by node; it lasts as long as the node's
 *     disk, and is {@link #UNKNOWN_INCARNATION} for a voter that has not been admitted yet
 */
public record Voters(SortedMap<NodeId, Long> incarnations) {

    /** Nobody's incarnation. */
    public static final long UNKNOWN_INCARNATION = 0;

    /** The most voters that there may be. */
    public static final int MAX_VOTERS = 7;

    /** Nobody. */
    public static final Voters EMPTY = new Voters(new TreeMap<>());

    /**
     * Copies.
     *
     * @throws IllegalArgumentException where there are more than {@link #MAX_VOTERS}
     */
    public Voters {
        incarnations = Collections.unmodifiableSortedMap(new TreeMap<>(incarnations));
        if (incarnations.size() > MAX_VOTERS) {
            throw new IllegalArgumentException(
                    incarnations.size() + " voters are more than " + MAX_VOTERS);
        }
    }

    /** The founders, whose incarnations nobody knows yet. */
    public static Voters initial(Collection<NodeId> nodes) {
        SortedMap<NodeId, Long> initialMembers = new TreeMap<>();
        nodes.forEach(node -> initialMembers.put(node, UNKNOWN_INCARNATION));
        return new Voters(initialMembers);
    }

    /** Whether these are founders of whom none has been admitted: those of slot 1. */
    public boolean isBootstrapping() {
        for (long incarnation : incarnations.values()) {
            if (incarnation != UNKNOWN_INCARNATION) {
                return false;
            }
        }
        return true;
    }

    /** Whether the node is a voter, under whatever incarnation. */
    public boolean contains(NodeId node) {
        return incarnations.containsKey(node);
    }

    /** The incarnation that has been admitted, or {@link #UNKNOWN_INCARNATION}. */
    public long incarnationOf(NodeId node) {
        return incarnations.getOrDefault(node, UNKNOWN_INCARNATION);
    }

    /**
     * Whether a vote counts that the node cast under this incarnation. Of founders every one does:
     * they see to it themselves, before they cast any.
     */
    public boolean admits(NodeId node, long incarnation) {
        return contains(node)
                && incarnation != UNKNOWN_INCARNATION
                && (isBootstrapping() || incarnationOf(node) == incarnation);
    }

    /** These, with that node under that incarnation. */
    public Voters with(NodeId node, long incarnation) {
        SortedMap<NodeId, Long> changed = new TreeMap<>(incarnations);
        changed.put(node, incarnation);
        return new Voters(changed);
    }

    /** These without that one. */
    public Voters without(NodeId node) {
        SortedMap<NodeId, Long> changed = new TreeMap<>(incarnations);
        changed.remove(node);
        return new Voters(changed);
    }

    /** How many there are. */
    public int size() {
        return incarnations.size();
    }

    /** More than half of them. */
    public int majority() {
        return size() / 2 + 1;
    }

    /** Who they are, in order. */
    public List<NodeId> nodes() {
        return List.copyOf(incarnations.keySet());
    }

    /** As {@code {n1:7f3a, n2:?}}. */
    @Override
    public String toString() {
        StringBuilder text = new StringBuilder("{");
        incarnations.forEach((node, incarnation) ->
                text.append(text.length() == 1 ? "" : ", ")
                        .append(node)
                        .append(':')
                        .append(
                                incarnation == UNKNOWN_INCARNATION
                                        ? "?"
                                        : Long.toHexString(incarnation)));
        return text.append('}').toString();
    }
}

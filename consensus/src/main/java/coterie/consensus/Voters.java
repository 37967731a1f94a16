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

    /** The placeholder for an unknown incarnation. No node ever has this value. */
    public static final long UNKNOWN_INCARNATION = 0;

    public static final int MAX_VOTERS = 7;

    public static final Voters EMPTY = new Voters(new TreeMap<>());

    /**
     * @throws IllegalArgumentException if there are more than {@link #MAX_VOTERS} voters
     */
    public Voters {
        incarnations = Collections.unmodifiableSortedMap(new TreeMap<>(incarnations));
        if (incarnations.size() > MAX_VOTERS) {
            throw new IllegalArgumentException(
                    incarnations.size() + " voters exceed the maximum of " + MAX_VOTERS);
        }
    }

    /** Returns the initial members as voters with unknown incarnations. */
    public static Voters initial(Collection<NodeId> nodes) {
        SortedMap<NodeId, Long> initialMembers = new TreeMap<>();
        nodes.forEach(node -> initialMembers.put(node, UNKNOWN_INCARNATION));
        return new Voters(initialMembers);
    }

    /** Whether no incarnation has been admitted yet, which is the case in slot 1. */
    public boolean isBootstrapping() {
        for (long incarnation : incarnations.values()) {
            if (incarnation != UNKNOWN_INCARNATION) {
                return false;
            }
        }
        return true;
    }

    /** Whether the node is a voter, regardless of its incarnation. */
    public boolean contains(NodeId node) {
        return incarnations.containsKey(node);
    }

    /** The incarnation that has been admitted, or {@link #UNKNOWN_INCARNATION}. */
    public long incarnationOf(NodeId node) {
        return incarnations.getOrDefault(node, UNKNOWN_INCARNATION);
    }

    /**
     * Whether the node's vote under this incarnation counts. During bootstrap any incarnation
     * counts, because initial members verify their incarnation with each other (enrolment) before
     * they vote.
     */
    public boolean admits(NodeId node, long incarnation) {
        return contains(node)
                && incarnation != UNKNOWN_INCARNATION
                && (isBootstrapping() || incarnationOf(node) == incarnation);
    }

    /** Returns a copy in which the node is a voter with this incarnation. */
    public Voters with(NodeId node, long incarnation) {
        SortedMap<NodeId, Long> changed = new TreeMap<>(incarnations);
        changed.put(node, incarnation);
        return new Voters(changed);
    }

    public Voters without(NodeId node) {
        SortedMap<NodeId, Long> changed = new TreeMap<>(incarnations);
        changed.remove(node);
        return new Voters(changed);
    }

    public int size() {
        return incarnations.size();
    }

    /** Returns the size of the smallest majority. */
    public int majority() {
        return size() / 2 + 1;
    }

    /** Returns the voters' ids, sorted. */
    public List<NodeId> nodes() {
        return List.copyOf(incarnations.keySet());
    }

    /** For example, {@code {n1:7f3a, n2:?}}. */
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

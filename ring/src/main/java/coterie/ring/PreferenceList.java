package coterie.ring;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The nodes that may store the keys of a partition, in order of preference: the primaries, then the
 * fallbacks. It is immutable, and created by {@link Ring#preferenceList}.
 */
public final class PreferenceList {

    private final List<NodeId> all;
    private final List<NodeId> primaries;
    private final List<NodeId> fallbacks;

    /**
     * @param all an immutable list of distinct nodes, in order of preference
     * @param n the number of primaries, at most the size of the list
     */
    PreferenceList(List<NodeId> all, int n) {
        this.all = all;
        this.primaries = all.subList(0, n);
        this.fallbacks = all.subList(n, all.size());
    }

    /** Returns the number of primaries: the requested N, capped at the number of nodes. */
    public int n() {
        return primaries.size();
    }

    /** The number of primaries and fallbacks. */
    public int size() {
        return all.size();
    }

    /** Primaries, then fallbacks. */
    public List<NodeId> all() {
        return all;
    }

    /** Returns the nodes that normally store the partition's keys. */
    public List<NodeId> primaries() {
        return primaries;
    }

    /**
     * Returns the nodes that can replace unreachable primaries, in the order in which to try them.
     */
    public List<NodeId> fallbacks() {
        return fallbacks;
    }

    public boolean isPrimary(NodeId node) {
        return primaries.contains(node);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof PreferenceList that && n() == that.n() && all.equals(that.all);
    }

    @Override
    public int hashCode() {
        return 31 * all.hashCode() + n();
    }

    @Override
    public String toString() {
        return primaries + " | " + fallbacks;
    }
}

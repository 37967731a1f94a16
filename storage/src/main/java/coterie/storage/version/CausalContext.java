package coterie.storage.version;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/**
 * The set of dots that a client or replica has seen for one key.
 *
 * <p>It consists of a version vector, which covers each actor's dots up to a counter, and single
 * dots above it. Gaps are preserved: a vector entry {@code a:18} would also cover 17, which the
 * holder may never have seen.
 *
 * <p>It is immutable and canonical, so equal sets have equal objects and equal bytes. Both parts
 * are sorted, and the vector covers no single dot. An actor's first dot is always stored in the
 * vector, because no dot precedes it.
 */
public final class CausalContext {

    /** Covers nothing. */
    public static final CausalContext EMPTY = new CausalContext(List.of(), List.of());

    private final List<Dot> vector;
    private final List<Dot> singleDots;

    private CausalContext(List<Dot> vector, List<Dot> singleDots) {
        this.vector = vector;
        this.singleDots = singleDots;
    }

    /**
     * Returns the canonical context that covers exactly the union of both parts.
     *
     * @param vector dots that each also cover all earlier dots of their actor, in any order; actors
     *     may repeat
     * @param singleDots dots that cover only themselves, in any order
     */
    public static CausalContext of(List<Dot> vector, List<Dot> singleDots) {
        if (vector.isEmpty() && singleDots.isEmpty()) {
            return EMPTY;
        }
        if (isCanonical(vector, singleDots)) {
            return new CausalContext(List.copyOf(vector), List.copyOf(singleDots));
        }
        List<Dot> entries = new ArrayList<>(vector);
        List<Dot> remainingDots = new ArrayList<>(singleDots.size());
        for (Dot dot : singleDots) {
            (dot.isFirstOfActor() ? entries : remainingDots).add(dot);
        }
        List<Dot> maxDots = greatestPerActor(entries);
        remainingDots.removeIf(dot -> covers(maxDots, dot));
        remainingDots.sort(Comparator.naturalOrder());
        return new CausalContext(
                List.copyOf(maxDots),
                remainingDots.size() < 2
                        ? List.copyOf(remainingDots)
                        : remainingDots.stream().distinct().toList());
    }

    /**
     * Whether both parts are sorted and free of redundant dots, as in every stored or transmitted
     * context.
     */
    private static boolean isCanonical(List<Dot> vector, List<Dot> singleDots) {
        for (int i = 1; i < vector.size(); i++) {
            if (vector.get(i - 1).actor().compareTo(vector.get(i).actor()) >= 0) {
                return false;
            }
        }
        for (int i = 0; i < singleDots.size(); i++) {
            Dot dot = singleDots.get(i);
            if (dot.isFirstOfActor()
                    || (i > 0 && singleDots.get(i - 1).compareTo(dot) >= 0)
                    || covers(vector, dot)) {
                return false;
            }
        }
        return true;
    }

    private static List<Dot> greatestPerActor(List<Dot> dots) {
        Dot[] sorted = dots.toArray(Dot[]::new);
        Arrays.sort(sorted);
        List<Dot> maxDots = new ArrayList<>(sorted.length);
        for (int i = 0; i < sorted.length; i++) {
            if (i + 1 == sorted.length || !sorted[i + 1].actor().equals(sorted[i].actor())) {
                maxDots.add(sorted[i]);
            }
        }
        return maxDots;
    }

    /** Whether the dot is in this set. */
    public boolean covers(Dot dot) {
        return covers(vector, dot) || Collections.binarySearch(singleDots, dot) >= 0;
    }

    /**
     * Whether the sorted vector has an entry for the dot's actor with at least the dot's counter.
     */
    private static boolean covers(List<Dot> vector, Dot dot) {
        int low = 0;
        int high = vector.size() - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            Dot entry = vector.get(middle);
            int order = entry.actor().compareTo(dot.actor());
            if (order == 0) {
                return entry.counter() >= dot.counter();
            }
            low = order < 0 ? middle + 1 : low;
            high = order < 0 ? high : middle - 1;
        }
        return false;
    }

    /** Whether every dot of the other set is in this one. */
    public boolean covers(CausalContext other) {
        for (int i = 0; i < other.vector.size(); i++) {
            if (!covers(vector, other.vector.get(i))) {
                return false;
            }
        }
        for (int i = 0; i < other.singleDots.size(); i++) {
            if (!covers(other.singleDots.get(i))) {
                return false;
            }
        }
        return true;
    }

    /**
     * The union: the larger counter per actor, and each single dot that the joined vector does not
     * cover.
     */
    public CausalContext join(CausalContext other) {
        if (covers(other)) {
            return this;
        }
        if (other.covers(this)) {
            return other;
        }
        return of(concat(vector, other.vector), concat(singleDots, other.singleDots));
    }

    /** Returns this set plus one dot, without the earlier dots of its actor. */
    public CausalContext withSingleDot(Dot dot) {
        return covers(dot) ? this : of(vector, concat(singleDots, List.of(dot)));
    }

    /**
     * Returns this set plus all dots of the actor up to the given dot. The caller must have merged
     * all of those writes.
     */
    public CausalContext withAllUpTo(Dot dot) {
        if (covers(vector, dot)) {
            return this;
        }
        for (int i = 0; i < vector.size(); i++) {
            if (vector.get(i).actor().equals(dot.actor())) {
                Dot[] advanced = vector.toArray(new Dot[vector.size()]);
                advanced[i] = dot;
                return of(List.of(advanced), singleDots);
            }
        }
        return of(vector.isEmpty() ? List.of(dot) : concat(vector, List.of(dot)), singleDots);
    }

    /** Returns this set without the vector entries and single dots that the other set covers. */
    public CausalContext without(CausalContext other) {
        if (isEmpty() || other.isEmpty()) {
            return this;
        }
        // Only a vector entry can cover a vector entry,
        // because a single dot does not cover earlier dots.
        List<Dot> entries = vector.stream().filter(entry -> !covers(other.vector, entry)).toList();
        return of(entries, singleDots.stream().filter(dot -> !other.covers(dot)).toList());
    }

    /** The vector entries and single dots that are identical in both contexts. */
    public CausalContext commonEntries(CausalContext other) {
        return of(inBoth(vector, other.vector), inBoth(singleDots, other.singleDots));
    }

    private static List<Dot> inBoth(List<Dot> sorted, List<Dot> others) {
        return sorted.stream().filter(dot -> Collections.binarySearch(others, dot) >= 0).toList();
    }

    private static List<Dot> concat(List<Dot> first, List<Dot> second) {
        List<Dot> combined = new ArrayList<>(first.size() + second.size());
        combined.addAll(first);
        combined.addAll(second);
        return combined;
    }

    /** The version vector: the greatest covered dot of each actor, sorted by actor. */
    public List<Dot> vector() {
        return vector;
    }

    /** The dots above the vector, sorted. */
    public List<Dot> singleDots() {
        return singleDots;
    }

    /** The number of vector entries and single dots. */
    public int size() {
        return vector.size() + singleDots.size();
    }

    public boolean isEmpty() {
        return vector.isEmpty() && singleDots.isEmpty();
    }

    /** The greatest counter among all actors with this incarnation, or 0 if there is none. */
    public long greatestCounterOf(long incarnation) {
        return Math.max(
                greatestCounterOf(vector, incarnation), greatestCounterOf(singleDots, incarnation));
    }

    private static long greatestCounterOf(List<Dot> dots, long incarnation) {
        long greatest = 0;
        for (int i = 0; i < dots.size(); i++) {
            if (dots.get(i).actor().incarnation() == incarnation) {
                greatest = Math.max(greatest, dots.get(i).counter());
            }
        }
        return greatest;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof CausalContext that
                && vector.equals(that.vector)
                && singleDots.equals(that.singleDots);
    }

    @Override
    public int hashCode() {
        return 31 * vector.hashCode() + singleDots.hashCode();
    }

    @Override
    public String toString() {
        return "≤" + vector + "+" + singleDots;
    }
}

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
 * are sorted, and the vector covers no single dot. An actor's birth dot is always stored in the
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
     * The canonical context that covers exactly what the two parts cover together.
     *
     * @param vector for each dot, every dot of its actor up to it; any order, repeated actors
     *     allowed
     * @param singleDots dots that stand for themselves alone, in any order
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

    /** Whether nothing is left to sort or to drop, as in all that was ever stored or sent. */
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

    /** Whether the entry of the dot's actor, if the sorted vector has one, reaches up to it. */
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
        for (Dot entry : other.vector) {
            if (!covers(vector, entry)) {
                return false;
            }
        }
        for (Dot dot : other.singleDots) {
            if (!covers(dot)) {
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

    /** This set and one dot more, which stands for itself alone. */
    public CausalContext withSingleDot(Dot dot) {
        return covers(dot) ? this : of(vector, concat(singleDots, List.of(dot)));
    }

    /**
     * This set and every dot of the given dot's actor up to it: only for whom has merged all of
     * those.
     */
    public CausalContext withAllUpTo(Dot dot) {
        return covers(vector, dot) ? this : of(concat(vector, List.of(dot)), singleDots);
    }

    /** This set, but for the entries and single dots that the other one covers. */
    public CausalContext without(CausalContext other) {
        if (isEmpty() || other.isEmpty()) {
            return this;
        }
        // A single dot of the other's covers nothing below it.
        List<Dot> entries = vector.stream().filter(entry -> !covers(other.vector, entry)).toList();
        return of(entries, singleDots.stream().filter(dot -> !other.covers(dot)).toList());
    }

    /** The entries and the single dots that both have, each just so. */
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

    /** The version vector: per actor its greatest covered dot, sorted by actor. */
    public List<Dot> vector() {
        return vector;
    }

    /** The dots above the vector, sorted. */
    public List<Dot> singleDots() {
        return singleDots;
    }

    /** How many entries and single dots it takes to say. */
    public int size() {
        return vector.size() + singleDots.size();
    }

    public boolean isEmpty() {
        return vector.isEmpty() && singleDots.isEmpty();
    }

    /**
     * The greatest counter that this set holds of the incarnation, under whatever birth; 0 if it
     * holds none.
     */
    public long greatestCounterOf(long incarnation) {
        long greatest = 0;
        for (Dot entry : vector) {
            greatest =
                    entry.actor().incarnation() == incarnation
                            ? Math.max(greatest, entry.counter())
                            : greatest;
        }
        for (Dot dot : singleDots) {
            greatest =
                    dot.actor().incarnation() == incarnation
                            ? Math.max(greatest, dot.counter())
                            : greatest;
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

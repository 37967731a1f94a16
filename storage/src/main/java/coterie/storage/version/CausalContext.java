package coterie.storage.version;

import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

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
    public static final CausalContext EMPTY = new CausalContext(DotList.EMPTY, DotList.EMPTY);

    private final DotList vector;
    private final DotList singleDots;

    private CausalContext(DotList vector, DotList singleDots) {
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
        return ofSorted(DotList.sorted(vector), DotList.sorted(singleDots));
    }

    private static CausalContext ofSorted(DotList vector, DotList singleDots) {
        CausalContext unchanged = ofCanonical(vector, singleDots);
        if (unchanged != null) {
            return unchanged;
        }
        DotList entries = vector.merge(singleDots.filter(singleDots::isFirstOfActor));
        DotList greatest = entries.filter(entries::isLastOfActor);
        return new CausalContext(
                greatest, singleDots.filter(i -> isNeeded(greatest, singleDots, i)));
    }

    /**
     * Returns null unless both parts are sorted and free of redundant dots, as in every stored or
     * transmitted context.
     */
    public static @Nullable CausalContext ofCanonical(DotList vector, DotList singleDots) {
        for (int i = 1; i < vector.size(); i++) {
            if (!vector.isLastOfActor(i - 1) || vector.compare(i - 1, vector, i) > 0) {
                return null;
            }
        }
        for (int i = 0; i < singleDots.size(); i++) {
            if (singleDots.isFirstOfActor(i) || !isNeeded(vector, singleDots, i)) {
                return null;
            }
        }
        return vector.isEmpty() && singleDots.isEmpty()
                ? EMPTY
                : new CausalContext(vector, singleDots);
    }

    /** Whether a single dot is above both its predecessor and the vector. */
    private static boolean isNeeded(DotList vector, DotList singleDots, int index) {
        return (index == 0 || singleDots.compare(index - 1, singleDots, index) < 0)
                && !vectorCovers(vector, singleDots, index);
    }

    /** Whether the dot is in this set. */
    public boolean covers(Dot dot) {
        return covers(dot.actor().incarnation(), dot.actor().firstCounter(), dot.counter());
    }

    private boolean covers(DotList dots, int index) {
        return covers(dots.incarnation(index), dots.firstCounter(index), dots.counter(index));
    }

    private boolean covers(long incarnation, long firstCounter, long counter) {
        if (vectorCovers(vector, incarnation, firstCounter, counter)) {
            return true;
        }
        int index = singleDots.ceilingIndex(incarnation, firstCounter, counter);
        return singleDots.hasActor(index, incarnation, firstCounter)
                && singleDots.counter(index) == counter;
    }

    /** Whether every dot of the other set is in this one. */
    public boolean covers(CausalContext other) {
        for (int i = 0; i < other.vector.size(); i++) {
            if (!vectorCovers(vector, other.vector, i)) {
                return false;
            }
        }
        for (int i = 0; i < other.singleDots.size(); i++) {
            if (!covers(other.singleDots, i)) {
                return false;
            }
        }
        return true;
    }

    private static boolean vectorCovers(DotList vector, DotList dots, int index) {
        return vectorCovers(
                vector, dots.incarnation(index), dots.firstCounter(index), dots.counter(index));
    }

    /** Whether the vector has an entry for the actor with at least this counter. */
    private static boolean vectorCovers(
            DotList vector, long incarnation, long firstCounter, long counter) {
        return vector.hasActor(
                vector.ceilingIndex(incarnation, firstCounter, counter), incarnation, firstCounter);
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
        return ofSorted(vector.merge(other.vector), singleDots.merge(other.singleDots));
    }

    /** Returns this set plus one dot, without the earlier dots of its actor. */
    public CausalContext withSingleDot(Dot dot) {
        return covers(dot) ? this : ofSorted(vector, singleDots.merge(DotList.of(dot)));
    }

    /**
     * Returns this set plus all dots of the actor up to the given dot. The caller must have merged
     * all of those writes.
     */
    public CausalContext withAllUpTo(Dot dot) {
        Actor actor = dot.actor();
        int index = vector.ceilingIndex(actor.incarnation(), actor.firstCounter(), 0);
        if (!vector.hasActor(index, actor.incarnation(), actor.firstCounter())) {
            return ofSorted(vector.merge(DotList.of(dot)), singleDots);
        }
        return vector.counter(index) >= dot.counter()
                ? this
                : ofSorted(vector.withCounter(index, dot.counter()), singleDots);
    }

    /** Returns this set without the vector entries and single dots that the other set covers. */
    public CausalContext without(CausalContext other) {
        if (isEmpty() || other.isEmpty()) {
            return this;
        }
        // Only a vector entry can cover a vector entry,
        // because a single dot does not cover earlier dots.
        return ofSorted(
                vector.filter(i -> !vectorCovers(other.vector, vector, i)),
                singleDots.filter(i -> !other.covers(singleDots, i)));
    }

    /** The vector entries and single dots that are identical in both contexts. */
    public CausalContext commonEntries(CausalContext other) {
        return of(inBoth(vector, other.vector), inBoth(singleDots, other.singleDots));
    }

    private static List<Dot> inBoth(List<Dot> sorted, List<Dot> others) {
        return sorted.stream().filter(dot -> Collections.binarySearch(others, dot) >= 0).toList();
    }

    /** The greatest dot of each actor in either part, sorted. */
    public DotList greatestDots() {
        if (singleDots.isEmpty()) {
            return vector;
        }
        DotList all = vector.merge(singleDots);
        return all.filter(all::isLastOfActor);
    }

    /** The version vector: the greatest covered dot of each actor, sorted by actor. */
    public DotList vector() {
        return vector;
    }

    /** The dots above the vector, sorted. */
    public DotList singleDots() {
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

    /** The actor's counter in the vector, or 0 if there is none. */
    public long vectorCounterOf(Actor actor) {
        int index = vector.ceilingIndex(actor.incarnation(), actor.firstCounter(), 0);
        return vector.hasActor(index, actor.incarnation(), actor.firstCounter())
                ? vector.counter(index)
                : 0;
    }

    private static long greatestCounterOf(DotList dots, long incarnation) {
        long greatest = 0;
        for (int i = 0; i < dots.size(); i++) {
            if (dots.incarnation(i) == incarnation) {
                greatest = Math.max(greatest, dots.counter(i));
            }
        }
        return greatest;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof CausalContext that
                && vector.hasSameDots(that.vector)
                && singleDots.hasSameDots(that.singleDots);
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

package coterie.storage.version;

import java.util.AbstractList;
import java.util.Arrays;
import java.util.List;
import java.util.RandomAccess;
import java.util.function.IntPredicate;

/**
 * An immutable list of dots in one array. Each replica decodes, compares and encodes several
 * contexts for a request, and needs no objects for their dots.
 */
public final class DotList extends AbstractList<Dot> implements RandomAccess {

    /** The incarnation, the first counter and the counter. */
    public static final int WORDS_PER_DOT = 3;

    public static final DotList EMPTY = new DotList(new long[0]);

    private final long[] words;

    /**
     * @param words those of valid dots; the array is not copied
     */
    public DotList(long[] words) {
        this.words = words;
    }

    static DotList of(Dot dot) {
        return new DotList(
                new long[] {dot.actor().incarnation(), dot.actor().firstCounter(), dot.counter()});
    }

    static DotList sorted(List<Dot> dots) {
        Dot[] sorted = dots.toArray(Dot[]::new);
        Arrays.sort(sorted);
        long[] words = new long[WORDS_PER_DOT * sorted.length];
        int next = 0;
        for (Dot dot : sorted) {
            words[next++] = dot.actor().incarnation();
            words[next++] = dot.actor().firstCounter();
            words[next++] = dot.counter();
        }
        return next == 0 ? EMPTY : new DotList(words);
    }

    @Override
    public int size() {
        return words.length / WORDS_PER_DOT;
    }

    @Override
    public boolean isEmpty() {
        return words.length == 0;
    }

    @Override
    public Dot get(int index) {
        return new Dot(new Actor(incarnation(index), firstCounter(index)), counter(index));
    }

    public long incarnation(int index) {
        return words[WORDS_PER_DOT * index];
    }

    public long firstCounter(int index) {
        return words[WORDS_PER_DOT * index + 1];
    }

    public long counter(int index) {
        return words[WORDS_PER_DOT * index + 2];
    }

    boolean isFirstOfActor(int index) {
        return counter(index) == firstCounter(index);
    }

    boolean isLastOfActor(int index) {
        return !hasActor(index + 1, incarnation(index), firstCounter(index));
    }

    /** False beyond the end. */
    public boolean hasActor(int index, long incarnation, long firstCounter) {
        return index < size()
                && incarnation(index) == incarnation
                && firstCounter(index) == firstCounter;
    }

    /** In a sorted list, the index of the first dot that is not less than this one, or the size. */
    public int ceilingIndex(long incarnation, long firstCounter, long counter) {
        int low = 0;
        int high = size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (compare(middle, incarnation, firstCounter, counter) < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /** Compares as {@link Dot#compareTo} does. */
    int compare(int index, DotList other, int otherIndex) {
        return compare(
                index,
                other.incarnation(otherIndex),
                other.firstCounter(otherIndex),
                other.counter(otherIndex));
    }

    private int compare(int index, long incarnation, long firstCounter, long counter) {
        if (incarnation(index) != incarnation) {
            return Long.compareUnsigned(incarnation(index), incarnation);
        }
        return firstCounter(index) != firstCounter
                ? Long.compare(firstCounter(index), firstCounter)
                : Long.compare(counter(index), counter);
    }

    /** Merges two sorted lists, and keeps duplicates. */
    DotList merge(DotList other) {
        if (isEmpty() || other.isEmpty()) {
            return isEmpty() ? other : this;
        }
        long[] merged = new long[words.length + other.words.length];
        int index = 0;
        int otherIndex = 0;
        for (int next = 0; next < size() + other.size(); next++) {
            if (otherIndex == other.size()
                    || (index < size() && compare(index, other, otherIndex) <= 0)) {
                copy(index++, merged, next);
            } else {
                other.copy(otherIndex++, merged, next);
            }
        }
        return new DotList(merged);
    }

    /** The dots whose indexes pass the test. */
    DotList filter(IntPredicate isKept) {
        int count = 0;
        for (int i = 0; i < size(); i++) {
            count += isKept.test(i) ? 1 : 0;
        }
        if (count == 0 || count == size()) {
            return count == 0 ? EMPTY : this;
        }
        long[] kept = new long[WORDS_PER_DOT * count];
        for (int i = 0, next = 0; next < count; i++) {
            if (isKept.test(i)) {
                copy(i, kept, next++);
            }
        }
        return new DotList(kept);
    }

    DotList withCounter(int index, long counter) {
        long[] changed = words.clone();
        changed[WORDS_PER_DOT * index + 2] = counter;
        return new DotList(changed);
    }

    private void copy(int index, long[] target, int targetIndex) {
        System.arraycopy(
                words, WORDS_PER_DOT * index, target, WORDS_PER_DOT * targetIndex, WORDS_PER_DOT);
    }

    boolean hasSameDots(DotList other) {
        return Arrays.equals(words, other.words);
    }
}

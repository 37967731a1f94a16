package coterie.consensus.history;

/**
 * The permanent identifier of an {@link Item}, increasing along every history: Raft's term and
 * index, or ZAB's epoch and counter.
 */
public record Stamp(long term, long number) implements Comparable<Stamp> {
    /** Stands before the first item. */
    public static final Stamp ZERO = new Stamp(0, 0);

    public boolean isBefore(Stamp other) {
        return compareTo(other) < 0;
    }

    @Override
    public int compareTo(Stamp other) {
        return term != other.term
                ? Long.compare(term, other.term)
                : Long.compare(number, other.number);
    }

    @Override
    public String toString() {
        return term + ":" + number;
    }
}

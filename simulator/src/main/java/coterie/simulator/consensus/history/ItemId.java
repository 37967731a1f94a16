package coterie.simulator.consensus.history;

/**
 * The permanent identifier of a {@link HistoryItem}, increasing along every history: Raft's term
 * and index, or ZAB's epoch and counter.
 */
public record ItemId(long term, long number) implements Comparable<ItemId> {
    /** Precedes the first item. */
    public static final ItemId ZERO = new ItemId(0, 0);

    public boolean isBefore(ItemId other) {
        return compareTo(other) < 0;
    }

    @Override
    public int compareTo(ItemId other) {
        return term != other.term
                ? Long.compare(term, other.term)
                : Long.compare(number, other.number);
    }

    @Override
    public String toString() {
        return term + ":" + number;
    }
}

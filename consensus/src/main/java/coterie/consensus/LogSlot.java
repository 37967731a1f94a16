package coterie.consensus;

/**
 * An index in the log. Slot 0 holds the bootstrap state, and slot 1 the first entry.
 *
 * @param number 0 or more
 */
public record LogSlot(long number) implements Comparable<LogSlot> {

    /** Where the founding state stands. */
    public static final LogSlot ZERO = new LogSlot(0);

    /** Where the first entry stands: the one that admits the founders. */
    public static final LogSlot FIRST = new LogSlot(1);

    /**
     * @throws IllegalArgumentException where the number is below 0
     */
    public LogSlot {
        if (number < 0) {
            throw new IllegalArgumentException("slot " + number + " is below 0");
        }
    }

    /** The slot after this one. */
    public LogSlot next() {
        return plus(1);
    }

    /**
     * The slot so many further on.
     *
     * @throws ArithmeticException past the last number
     */
    public LogSlot plus(long slots) {
        return new LogSlot(Math.addExact(number, slots));
    }

    /** Whether this slot is before the other. */
    public boolean isBefore(LogSlot other) {
        return number < other.number;
    }

    /** Orders the earlier first. */
    @Override
    public int compareTo(LogSlot other) {
        return Long.compare(number, other.number);
    }

    /** The number itself. */
    @Override
    public String toString() {
        return Long.toString(number);
    }
}

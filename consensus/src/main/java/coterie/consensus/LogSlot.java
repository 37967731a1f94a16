package coterie.consensus;

/**
 * An index in the log. Slot 0 holds the bootstrap state, and slot 1 the first entry.
 *
 * @param number 0 or more
 */
public record LogSlot(long number) implements Comparable<LogSlot> {

    /** The slot of the initial state, before any entry. */
    public static final LogSlot ZERO = new LogSlot(0);

    /** The slot of the first entry, which admits the initial members as voters. */
    public static final LogSlot FIRST = new LogSlot(1);

    /**
     * @throws IllegalArgumentException if the number is negative
     */
    public LogSlot {
        if (number < 0) {
            throw new IllegalArgumentException("slot " + number + " is below 0");
        }
    }

    public LogSlot next() {
        return plus(1);
    }

    /**
     * Returns a later slot.
     *
     * @throws ArithmeticException on overflow
     */
    public LogSlot plus(long slots) {
        return new LogSlot(Math.addExact(number, slots));
    }

    public boolean isBefore(LogSlot other) {
        return number < other.number;
    }

    @Override
    public int compareTo(LogSlot other) {
        return Long.compare(number, other.number);
    }

    @Override
    public String toString() {
        return Long.toString(number);
    }
}

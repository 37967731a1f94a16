package coterie.ring;

/**
 * The version number of the ring. It is 1 at bootstrap, and each committed change increments it.
 *
 * @param value at least 1
 */
public record Epoch(long value) implements Comparable<Epoch> {

    /** The epoch at bootstrap. */
    public static final Epoch FIRST = new Epoch(1);

    /**
     * @throws IllegalArgumentException if the value is below 1
     */
    public Epoch {
        if (value < 1) {
            throw new IllegalArgumentException("epoch " + value + " is below 1");
        }
    }

    public Epoch next() {
        return new Epoch(value + 1);
    }

    @Override
    public int compareTo(Epoch other) {
        return Long.compare(value, other.value);
    }

    @Override
    public String toString() {
        return Long.toString(value);
    }
}

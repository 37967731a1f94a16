package coterie.ring;

/**
 * The name of a node: 1 to 32 characters from {@code a-z}, {@code 0-9} and {@code -}. It is never
 * reused within a cluster, so that a removed node cannot be mistaken for a new one.
 *
 * @param value the name that the operator configured
 */
public record NodeId(String value) implements Comparable<NodeId> {

    public static final int MAX_LENGTH = 32;

    /**
     * @throws IllegalArgumentException if the name is invalid
     */
    public NodeId {
        if (!isValid(value)) {
            throw new IllegalArgumentException(
                    "node id '"
                            + value
                            + "' is not 1 to "
                            + MAX_LENGTH
                            + " of the characters a-z, 0-9 and -");
        }
        // A request compares ids dozens of times.
        value = value.intern();
    }

    private static boolean isValid(String value) {
        return !value.isEmpty()
                && value.length() <= MAX_LENGTH
                && value.chars()
                        .allMatch(
                                c -> (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-');
    }

    @Override
    public int compareTo(NodeId other) {
        return value.compareTo(other.value);
    }

    @Override
    public String toString() {
        return value;
    }

    /**
     * Written explicitly, because the JIT compiler does not inline a record's generated method in
     * the deep call stacks of a request.
     */
    @Override
    @SuppressWarnings("ReferenceEquality") // the names are interned
    public boolean equals(Object other) {
        return other instanceof NodeId that && value == that.value;
    }

    @Override
    public int hashCode() {
        return value.hashCode();
    }
}

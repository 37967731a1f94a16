package coterie.benchmarks.quorums;

/**
 * The number of replicas of a key, and the number that a request waits for. A read's cost depends
 * only on N and R, and a write's only on N and W, so settings with the same pair share one
 * measurement.
 *
 * @param n the number of replicas
 * @param required the number of responses required
 */
record QuorumSize(int n, int required) {

    /** The quorum of strong keys and of sessions. */
    static final QuorumSize MAJORITY_OF_THREE = new QuorumSize(3, 2);

    QuorumSize {
        if (required < 1 || required > n) {
            throw new IllegalArgumentException(
                    "required responses must be from 1 to " + n + ", not " + required);
        }
    }

    /** Parses the format of {@link #toString}, such as {@code 3/2}. */
    static QuorumSize parse(String text) {
        int slash = text.indexOf('/');
        return new QuorumSize(
                Integer.parseInt(text.substring(0, slash)),
                Integer.parseInt(text.substring(slash + 1)));
    }

    @Override
    public String toString() {
        return n + "/" + required;
    }
}

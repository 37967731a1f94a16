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

    QuorumSize {
        if (required < 1 || required > n) {
            throw new IllegalArgumentException(
                    "required responses must be from 1 to " + n + ", not " + required);
        }
    }

    @Override
    public String toString() {
        return n + "/" + required;
    }
}

package coterie.cluster.bucket;

/**
 * A quorum among the first n nodes of a preference list, which a request has in addition to its
 * own. Fallbacks never replace these nodes.
 *
 * @param isOverlap whether it must include one of any {@code count} of the nodes, rather than
 *     {@code count} of them
 * @param isRequired whether the request fails without it. Otherwise it is <em>expected</em>: the
 *     request waits for it only while the nodes are reachable
 */
public record ExtraQuorum(int n, ReplicaCount count, boolean isOverlap, boolean isRequired) {

    public static ExtraQuorum majorityOf(int n) {
        return new ExtraQuorum(n, ReplicaCount.Symbolic.QUORUM, false, true);
    }

    public static ExtraQuorum expected(int n, ReplicaCount count) {
        return new ExtraQuorum(n, count, false, false);
    }

    /** The expected quorum that finds every write with this N and W. */
    public static ExtraQuorum overlapping(int n, ReplicaCount w) {
        return new ExtraQuorum(n, w, true, false);
    }

    public ExtraQuorum requiredIf(boolean condition) {
        return new ExtraQuorum(n, count, isOverlap, condition);
    }

    public Quorum resolve(int memberCount) {
        int size = Math.min(n, memberCount);
        return new Quorum(
                size,
                isOverlap ? count.overlap(size) : count.cappedAt(size).resolve(size),
                Quorum.Kind.STRICT);
    }
}

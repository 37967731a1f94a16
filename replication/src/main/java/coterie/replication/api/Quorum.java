package coterie.replication.api;

import coterie.storage.StoredRecord;

/**
 * A request's N and its R or W, resolved to numbers within their bounds.
 *
 * @param n how many replicas the key has for this request, 1 to the number of members, 9 at most
 * @param required how many of them must respond, 1 to n
 * @param kind whose responses count
 */
public record Quorum(int n, int required, Kind kind) {

    /** Which nodes count towards a quorum. */
    public enum Kind {
        /** The primaries' alone. */
        STRICT,
        /**
         * Those of fallbacks as well, each in the place of a primary that does not answer (DeCandia
         * et al., "Dynamo", SOSP 2007, §4.6).
         */
        SLOPPY,
        /**
         * Those of a majority of the primaries at least, by each n that the bucket has had; and a
         * write replaces what a majority holds. Of requests only.
         */
        SESSION
    }

    public Quorum {
        if (n < 1 || n > StoredRecord.MAX_REPLICA_COUNT || required < 1 || required > n) {
            throw new IllegalArgumentException("no quorum: " + required + " of " + n);
        }
    }

    /**
     * Whether any two such quorums share a replica, so that reads that write back never go back in
     * time: a majority of primaries.
     */
    public boolean isStrictMajority() {
        return !isSloppy() && 2 * required > n;
    }

    /** Whether fallbacks may stand in for primaries. */
    public boolean isSloppy() {
        return kind == Kind.SLOPPY;
    }
}

package coterie.cluster.bucket;

import coterie.storage.row.StoredRecord;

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
        /** Only primaries of the global preference list count. */
        STRICT,
        /**
         * Fallbacks count too, each replacing a primary that does not respond (DeCandia et al.,
         * "Dynamo", SOSP 2007, §4.6). All are nodes of the coordinator's region.
         */
        SLOPPY,
        /**
         * At least a majority of the primaries must respond, for every n that the bucket has had,
         * and a write replaces the values that a majority stores. Only a request can select this
         * kind, not a bucket.
         */
        SESSION,
        /** Only primaries of the coordinator's region count. With one region, this is strict. */
        LOCAL;

        /** Whether the quorum is counted in the coordinator's region. */
        public boolean usesLocalList() {
            return this == SLOPPY || this == LOCAL;
        }
    }

    public Quorum {
        if (n < 1 || n > StoredRecord.MAX_REPLICA_COUNT || required < 1 || required > n) {
            throw new IllegalArgumentException("invalid quorum: required=" + required + ", n=" + n);
        }
    }

    /**
     * Whether this quorum is a majority of the primaries. Any two such quorums share a replica, so
     * reads that write their result back are monotonic.
     */
    public boolean isStrictMajority() {
        return !isSloppy() && 2 * required > n;
    }

    /** Whether fallbacks may replace primaries. */
    public boolean isSloppy() {
        return kind == Kind.SLOPPY;
    }
}

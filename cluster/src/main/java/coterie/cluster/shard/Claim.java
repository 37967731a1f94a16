package coterie.cluster.shard;

import coterie.ring.Replicas;
import java.util.List;

/**
 * A replica's statement of how complete its copy of a partition is. If the replica does not find a
 * key, the claim tells a reader whether the key is absent or may have been lost. {@link Evidence}
 * holds the facts from which a claim follows, and {@code docs/internals/repair.md} explains them.
 */
public enum Claim {
    /** The replica has all that it ever stored. */
    COMPLETE,
    /** It may lack writes that other replicas have, so only sloppy reads count it. */
    UNVERIFIED,
    /**
     * Corruption may have destroyed the key here. Only another replica can show it to be absent.
     */
    UNDECIDED,
    /** Corruption may have destroyed the key on all its replicas. */
    LOST;

    public boolean mayBeLost() {
        return this == UNDECIDED || this == LOST;
    }

    /** Whether a replica has lost records whose keys it does not know. */
    public enum Damage {
        NONE,
        /** The metadata log does not know yet, so it cannot have decided whether they are lost. */
        UNREPORTED,
        /** The metadata log knows, and waits for the comparisons with all replicas. */
        REPORTED
    }

    /**
     * All that a replica knows about one partition, for one request.
     *
     * @param isLost whether a lost range affects the request
     * @param uncompared the positions of the replicas that it has yet to compare with, ascending
     * @param n the larger of the request's N and the bucket's
     * @param mayBeRolledBack whether the node is still checking its data directory
     */
    public record Evidence(
            boolean isLost,
            Damage damage,
            List<Integer> uncompared,
            int n,
            int r,
            boolean mayBeRolledBack) {

        public Claim claim() {
            if (isLost) {
                return LOST;
            }
            boolean lacksPrimary = !uncompared.isEmpty() && uncompared.getFirst() < n;
            if (damage == Damage.UNREPORTED || (damage == Damage.REPORTED && lacksPrimary)) {
                return UNDECIDED;
            }
            return countsForStrictRead() ? COMPLETE : UNVERIFIED;
        }

        /**
         * Whether the records that the replica does find include all writes that the read needs.
         */
        public boolean countsForStrictRead() {
            for (int i = 0; i < uncompared.size(); i++) {
                // An uncompared peer may hold a write that this replica has lost. That matters if
                // the peer is a primary, or if this R should overlap a write with a larger N that
                // includes the peer. A former replica has no position, and may have had any write.
                int position = uncompared.get(i);
                if (position < Math.max(n, r + i + 1) || position == Replicas.MAX_COUNT) {
                    return false;
                }
            }
            return damage != Damage.UNREPORTED && !mayBeRolledBack;
        }
    }
}

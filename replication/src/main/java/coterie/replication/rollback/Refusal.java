package coterie.replication.rollback;

import coterie.ring.NodeId;

/** Why a starting node must not serve from a data directory that was rolled back or replaced. */
public sealed interface Refusal {

    /**
     * The directory was rolled back past a purge: it may hold values whose tombstones the other
     * members have purged, and repair would spread those values again. Both times are {@linkplain
     * PurgeClock purge times}.
     *
     * @param copyId the id that an operator passes to {@code --accept-old-copy} to accept the risk
     * @param currentAtMillis when the directory was last known to be current
     * @param watermarkMillis when a tombstone was stored that has been purged since
     * @param reporter the member that knows of that purge
     * @param isReadmitted whether the directory also needs an operator's consent to displace
     *     another directory
     */
    record MissedPurge(
            long copyId,
            long currentAtMillis,
            long watermarkMillis,
            NodeId reporter,
            boolean isReadmitted)
            implements Refusal {}

    /**
     * An earlier start found that the directory was rolled back past a purge, and no member has
     * replied during this start, so the node cannot check that again.
     */
    record Unchecked(long copyId, boolean isReadmitted) implements Refusal {}

    /** A younger directory has taken over as this member's, and this one would displace it. */
    record Replaced() implements Refusal {}
}

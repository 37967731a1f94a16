package coterie.replication.rollback;

import coterie.ring.NodeId;

/** Why a data directory from the past must not serve. */
public sealed interface Refusal {

    /**
     * It could bring deleted values back. Both times are {@linkplain PurgeClock purge times}.
     *
     * @param copyId what an operator names to accept the risk
     * @param currentAtMillis when it was last known to be current
     * @param watermarkMillis when a tombstone was stored that has been purged since
     * @param reporter the member that knows of that purge
     * @param isReadmitted whether it also needs an operator's consent to displace another directory
     */
    record Outdated(
            long copyId,
            long currentAtMillis,
            long watermarkMillis,
            NodeId reporter,
            boolean isReadmitted)
            implements Refusal {}

    /** An earlier start found it outdated, and no member has replied to check that again. */
    record Unchecked(long copyId, boolean isReadmitted) implements Refusal {}

    /** It would displace a younger directory. */
    record Replaced() implements Refusal {}
}

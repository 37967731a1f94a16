package coterie.replication.rollback;

import coterie.ring.NodeId;

/** Why a data directory from the past must not serve. */
public sealed interface Refusal {

    /**
     * It could bring deleted values back.
     *
     * @param currentAtMillis when it was last known to be current
     * @param purger a member that may have purged later tombstones
     */
    record Outdated(long currentAtMillis, NodeId purger) implements Refusal {}

    /** It would displace a younger directory. */
    record Replaced() implements Refusal {}
}

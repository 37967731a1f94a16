package coterie.cluster.api;

/**
 * What a read has reached, if that was too few primaries. The ordinals go over the wire: append
 * only.
 */
public enum PartialRead {
    /** R nodes, including a verified primary. */
    SOME_PRIMARIES,
    /** R nodes, none of which is known to have the primaries' data. */
    ONLY_FALLBACKS,
    /** Fewer than R nodes. */
    NO_QUORUM;

    public static PartialRead of(Failure failure) {
        if (!(failure instanceof Failure.QuorumNotMet read) || read.received() < read.required()) {
            return NO_QUORUM;
        }
        boolean hasPrimary =
                read.replicas().stream()
                        .anyMatch(report ->
                                report.replica().isPrimary()
                                        && report.state() == Failure.ReplicaState.OK);
        return hasPrimary ? SOME_PRIMARIES : ONLY_FALLBACKS;
    }
}

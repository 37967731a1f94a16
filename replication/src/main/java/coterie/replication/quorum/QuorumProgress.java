package coterie.replication.quorum;

/** The state of a quorum. It is final once it is no longer pending. */
enum QuorumProgress {
    PENDING,
    MET,
    /** Too few replicas are left that could still answer. */
    IMPOSSIBLE
}

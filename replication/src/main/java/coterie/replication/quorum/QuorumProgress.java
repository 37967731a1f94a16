package coterie.replication.quorum;

/** Whether a request has met its quorum, may still meet it, or cannot meet it. */
public enum QuorumProgress {
    PENDING,
    MET,
    /** Too few replicas can still respond to meet the quorum. */
    IMPOSSIBLE
}

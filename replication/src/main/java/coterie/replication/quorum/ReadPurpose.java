package coterie.replication.quorum;

/** What the result of a read is for. */
public enum ReadPurpose {
    /** A client receives the result, or a write builds on it. */
    RETURN,

    /** A write in a session replaces the values that are found. */
    REPLACE_IN_SESSION,

    /** An update of a map merges the result into the coordinator's record. */
    MERGE,
    /**
     * A write is about to create a record, and first checks that the key is not lost. The new
     * record would hide that loss. The read does not wait for unresponsive replicas.
     */
    FIND_LOSS,

    /**
     * A write or a listing relies on the read to find every acknowledged value. The read fails if
     * it cannot guarantee that, but it neither writes back nor repairs.
     */
    FIND_ALL,

    /** Any other write replaces the values that are found, and continues if the read is partial. */
    REPLACE;

    /**
     * Whether the read fails without its quorum, writes back and repairs. Otherwise it returns what
     * it has found: the write needs only W, and repairs the replicas itself.
     */
    boolean needsQuorum() {
        return this == RETURN || this == REPLACE_IN_SESSION;
    }

    /**
     * Whether the read fails if corruption may have destroyed the key. For the other purposes, a
     * lost key reads as absent, so that a write can replace it.
     */
    boolean failsOnLoss() {
        return this == RETURN || this == MERGE || this == FIND_LOSS;
    }
}

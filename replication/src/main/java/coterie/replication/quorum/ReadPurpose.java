package coterie.replication.quorum;

/** What the result of a read is for. */
public enum ReadPurpose {
    /** A client sees it, or a write builds on it. */
    RETURN,

    /** A session's write replaces it. */
    REPLACE_IN_SESSION,

    /** A map's update merges it. */
    MERGE,
    /**
     * A new map must not hide a loss that another replica knows of. Unresponsive ones are not
     * awaited.
     */
    FIND_LOSS,

    /**
     * A write or a listing relies on it to have found every acknowledged value. It fails otherwise,
     * but neither writes back nor repairs.
     */
    FIND_ALL,

    /** Any other write replaces it. */
    REPLACE,

    /** Like {@link #REPLACE}, but the write needs only a map's expiry markers. */
    REPLACE_MARKERS;

    /**
     * Whether the read fails without its quorum, writes back and repairs. Otherwise it returns what
     * it has found: the write needs only W, and repairs the replicas itself.
     */
    boolean needsQuorum() {
        return this == RETURN || this == REPLACE_IN_SESSION;
    }

    /** Otherwise a lost key reads as absent, so that a write can replace it. */
    boolean failsOnLoss() {
        return this == RETURN || this == MERGE || this == FIND_LOSS;
    }
}

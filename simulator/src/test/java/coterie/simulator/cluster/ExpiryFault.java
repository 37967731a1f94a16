package coterie.simulator.cluster;

/**
 * A bug in expiry that {@link ExpiryInterceptor} or a test's client plants from outside the nodes.
 */
enum ExpiryFault {
    NONE,
    /** A time to live counts from the node's wall clock. */
    TTL_FROM_LOCAL_CLOCK,
    /** A replica frees values by its wall clock. */
    FREES_BY_LOCAL_CLOCK,
    /**
     * The leader distributes the time of the member that last reported, instead of a time that a
     * majority agrees on.
     */
    TIME_WITHOUT_MAJORITY,
    /** A member reports its clock even though the clock has just jumped. */
    REPORTS_JUMPED_CLOCK,
    /** A replica counts the time to live from when it receives the value. */
    TTL_ON_ARRIVAL,
    /** An expired record is removed together with its context. */
    REMOVES_RECORD,
    /** A value is freed at the moment of its expiry, without the safety margin for clock errors. */
    NO_CLOCK_ERROR_MARGIN,
    /** A merge requires equal siblings under equal contexts, including those that expire. */
    MERGE_REQUIRES_EQUAL_SIBLINGS,
    /**
     * Expired values are hidden before last-write-wins picks the winner, so an older value can
     * reappear.
     */
    HIDES_BEFORE_PICKING_WINNER,
    /** A write keeps the expired siblings that its context does not cover. */
    WRITE_KEEPS_EXPIRED_SIBLINGS,
    /** Only the coordinator of a write has a row in its expiry index. */
    INDEXES_ONLY_AT_COORDINATOR,
    /** An expired strong key is read as absent, although Paxos has not committed its deletion. */
    STRONG_EXPIRY_WITHOUT_DELETE,
    /** Strong keys expire by the reader's wall clock. */
    STRONG_EXPIRY_BY_LOCAL_CLOCK,
    /** A strong key expires while a transaction holds it. */
    EXPIRES_DESPITE_INTENT,
    /** An expiry time is stored in 32 bits of seconds. */
    TRUNCATES_EXPIRY_TO_32_BITS,
    /**
     * A due row of the expiry index frees its key's values without checking their expiry times
     * again.
     */
    FREES_RENEWED_VALUE,
    /**
     * A merge keeps an expired value instead of its tombstone, so the key is repaired repeatedly.
     */
    MERGE_KEEPS_EXPIRED_VALUE
}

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
     * The leader grants a time without a majority of clocks: that of the member it has just heard.
     */
    TIME_WITHOUT_MAJORITY,
    /** A clock that has just jumped is reported. */
    REPORTS_JUMPED_CLOCK,
    /** A replica counts the time to live from when it receives the value. */
    TTL_ON_ARRIVAL,
    /** An expired record is removed together with its context. */
    REMOVES_RECORD,
    /** A value is freed at the moment of its expiry. */
    NO_CLOCK_ERROR_MARGIN,
    /** A merge requires equal siblings under equal contexts, including those that expire. */
    MERGE_REQUIRES_EQUAL_SIBLINGS,
    /** Expired values are hidden before the last write is chosen. */
    HIDES_BEFORE_PICKING_WINNER,
    /** A write keeps the expired siblings that its context does not cover. */
    WRITE_KEEPS_EXPIRED_SIBLINGS,
    /** Only the coordinator of a write has a row in its expiry index. */
    INDEXES_ONLY_AT_COORDINATOR,
    /** An expired strong key is read as absent, without a delete being chosen. */
    STRONG_EXPIRY_WITHOUT_DELETE,
    /** Strong keys expire by the reader's wall clock. */
    STRONG_EXPIRY_BY_LOCAL_CLOCK,
    /** A strong key expires while a transaction holds it. */
    EXPIRES_DESPITE_INTENT,
    /** An expiry time is stored in 32 bits of seconds. */
    TRUNCATES_EXPIRY_TO_32_BITS,
    /** A due row frees its key's values without checking their times again. */
    FREES_RENEWED_VALUE,
    /** A merge does not let the tombstone of an expired value win. */
    MERGE_KEEPS_EXPIRED_VALUE
}

package coterie.simulator.cluster;

/**
 * A bug in expiry that {@link ExpiryInterceptor} or a test's client plants from outside the nodes.
 */
enum ExpiryFault {
    NONE,
    /** A time to live counts from the node's wall clock. */
    OWN_CLOCK_STAMPS,
    /** A replica frees values by its wall clock. */
    OWN_CLOCK_FREES,
    /**
     * The leader grants a time without a majority of clocks: that of the member it has just heard.
     */
    MEDIAN_OF_HEARD,
    /** A clock that has just jumped is reported. */
    TRUSTS_JUMPED,
    /** A replica counts the time to live from when it receives the value. */
    TTL_ON_ARRIVAL,
    /** An expired record is removed together with its context. */
    REMOVES_RECORD,
    /** A value is freed at the moment of its expiry. */
    NO_MARGIN,
    /** A merge requires equal siblings under equal contexts, including those that expire. */
    STRICT_MERGE,
    /** Expired values are hidden before the last write is chosen. */
    HIDES_FIRST,
    /** A write keeps the expired siblings that its context does not cover. */
    KEEPS_EXPIRED,
    /** Only the coordinator of a write has a row in its expiry index. */
    INDEX_WRITES_ONLY,
    /** An expired strong key is read as absent, without a delete being chosen. */
    STRONG_HIDES,
    /** Strong keys expire by the reader's wall clock. */
    STRONG_OWN_CLOCK,
    /** A strong key expires while a transaction holds it. */
    EXPIRES_HELD,
    /** An expiry time is stored in 32 bits of seconds. */
    TIME_OF_32_BITS,
    /** A due row frees its key's values without checking their times again. */
    FREES_RENEWED,
    /** A merge does not let the tombstone of an expired value win. */
    REPAIRS_TWICE
}

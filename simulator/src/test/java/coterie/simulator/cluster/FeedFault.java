package coterie.simulator.cluster;

/**
 * A bug in the change feed that {@link FeedInterceptor} or {@link FeedConsumer} plants from outside
 * the nodes.
 */
enum FeedFault {
    NONE,
    /** Only the coordinator of a write lists the key. */
    WRITES_ONLY,
    /** A position of an unknown run is trusted. */
    NO_RUNS,
    /** A position is trusted beyond the end of its run. */
    PAST_RUN_END,
    /** The cursor moves over rows that have had no event. */
    CURSOR_FIRST,
    /** The read of an event need not cover the row's context. */
    NO_CONTEXT,
    /** A strong key is read before its row's ballot is settled. */
    UNSETTLED,
    /** Each replica's row makes an event. */
    NO_DEDUP,
    /** Any passed row of a key stands for all its states. */
    ANY_STAMP,
    /** Keys from before the feed are not listed. */
    NO_BACKFILL,
    /** Tombstones are purged regardless of the feed. */
    EARLY_COLLECTION,
    /** A cursor never expires. */
    NO_410,
    /** A page that has not caught up renews the cursor. */
    ALWAYS_FRESH,
    /** A shard that does not respond counts as read to its end. */
    IGNORES_SILENT,
    /** A shard that has lost writes counts as complete. */
    TRUSTS_INCOMPLETE,
    /** A shard counts as complete although it is in another epoch than the reader. */
    ANY_EPOCH,
    /** An event is the state of a single replica. */
    REPLICA_STATE
}

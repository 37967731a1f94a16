package coterie.simulator.cluster;

/**
 * A bug in the change feed that {@link FeedInterceptor} or {@link FeedConsumer} plants from outside
 * the nodes.
 */
enum FeedFault {
    NONE,
    /** Only the coordinator of a write lists the key. */
    INDEXES_ONLY_AT_COORDINATOR,
    /** A position of an unknown run is trusted. */
    TRUSTS_UNKNOWN_RUN,
    /** A position is trusted beyond the end of its run. */
    TRUSTS_POSITION_PAST_RUN_END,
    /** The cursor moves over rows that have had no event. */
    CURSOR_SKIPS_ROWS,
    /** The read of an event need not cover the row's context. */
    IGNORES_CHANGE_CONTEXT,
    /** A strong key is read before its row's ballot is settled. */
    READS_UNSETTLED_BALLOT,
    /** Each replica's row makes an event. */
    NO_DEDUP,
    /** Any passed row of a key stands for all its states. */
    DEDUPS_BY_KEY_ONLY,
    /** Keys from before the feed are not listed. */
    NO_BACKFILL,
    /** Tombstones are purged regardless of the feed. */
    EARLY_PURGE,
    /** A cursor never expires. */
    CURSOR_NEVER_EXPIRES,
    /** A page that has not caught up renews the cursor. */
    ALWAYS_RENEWS_CURSOR,
    /** A shard that does not respond counts as read to its end. */
    SKIPS_UNRESPONSIVE_SHARD,
    /** A shard that has lost writes counts as complete. */
    TRUSTS_INCOMPLETE_SHARD,
    /** A shard counts as complete although it is in another epoch than the reader. */
    IGNORES_EPOCH_MISMATCH,
    /** An event is the state of a single replica. */
    EMITS_UNREPLICATED_STATE
}

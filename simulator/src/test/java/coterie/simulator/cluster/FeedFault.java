package coterie.simulator.cluster;

/**
 * A bug in the change feed that {@link FeedInterceptor} or {@link FeedConsumer} plants from outside
 * the nodes.
 */
enum FeedFault {
    NONE,
    /** Only the coordinator of a write lists the key in its change index. */
    INDEXES_ONLY_AT_COORDINATOR,
    /**
     * A cursor position is trusted even if it is from a process run that the shard does not know.
     */
    TRUSTS_UNKNOWN_RUN,
    /**
     * A cursor position is trusted even if it lies beyond the last change that the shard has from
     * that process run.
     */
    TRUSTS_POSITION_PAST_RUN_END,
    /** The cursor advances over rows for which no event was returned. */
    CURSOR_SKIPS_ROWS,
    /** The read that builds an event need not cover the context in the change row. */
    IGNORES_CHANGE_CONTEXT,
    /** A strong key is read before its row's ballot is settled. */
    READS_UNSETTLED_BALLOT,
    /** Each replica's change row produces its own event. */
    NO_DEDUP,
    /** Once the cursor has passed any row of a key, all states of that key count as delivered. */
    DEDUPS_BY_KEY_ONLY,
    /** Keys written before the feed was enabled are not listed. */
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

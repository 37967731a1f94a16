package coterie.replication.shard;

/**
 * A countable event on a node. Events are exported as metrics, and tests use them as coverage marks
 * to show that every rare branch has run.
 */
public enum Event {
    READ_HEDGED,
    READ_REPAIRED,
    READ_WROTE_BACK,
    READ_WAITED_FOR_CONTEXT,
    /** No primary knew all that a client had seen, and every member was asked what it knows. */
    READ_ASKED_EVERYBODY,
    REPLICA_UNVERIFIED,
    KEY_VERIFIED,
    WRITE_FORWARDED,
    FORWARD_TRIED_NEXT,
    /** The replicas of a write's key were asked who is there, before one was handed the write. */
    FORWARD_PROBED,
    FORWARD_ANSWERED_AGAIN,
    FORWARD_JOINED,
    FORWARD_FORGOTTEN,
    REQUEST_SHED,
    REQUEST_TIMED_OUT,
    QUORUM_IMPOSSIBLE,
    LATE_REPLY_IGNORED,
    LISTING_TRIED_NEXT,
    MEMBER_LOST,
    MEMBER_BACK,
    MEMBER_SUSPECTED,
    SUSPICION_CONFIRMED,
    SUSPICION_REFUTED,
    PROBE_RELAYED,
    RELAY_REFUSED,
    INDIRECT_PROBE_SAVED,
    LOCAL_HEALTH_LOWERED,
    LOCAL_HEALTH_RESTORED,
    RUMOURS_HELD_BACK,
    STATES_EXCHANGED,
    REPLICAS_DIVERGED,
    MISDIRECTED,
    /** A fallback was asked in the place of a primary. */
    READ_FELL_BACK,
    WRITE_FELL_BACK,
    WRITE_COORDINATED_BY_FALLBACK,
    /**
     * The coordinator keeps an object for a primary that was silent. What it keeps for one known to
     * be out of reach goes with the write itself and is not counted here.
     */
    HINT_KEPT,
    /** No hint could be kept, and a comparison is owed in its place. */
    HINT_MISSED,
    /** A replica was compared with all others since a hint for it was missed. */
    MISSED_HINT_MADE_GOOD,
    HINT_DELIVERED,
    /** A hint that counted was taken by another primary than the one that it was kept for. */
    HINT_OFFERED,
    /** A hint that never counted was given up for its age. */
    HINT_EXPIRED,
    /** A hint was brought to those who hold its key now, in the place of its target. */
    HINT_REROUTED,
    /** A new replica was made, and compared with all old ones. */
    REPLICA_MADE,
    /** An old replica did not give its records, and another one was asked. */
    FETCH_TRIED_NEXT,
    /** A record was brought to those who hold its key now, since one of them lacked it. */
    RECORD_HANDED_OVER,
    /** A record was dropped where it is held no more. */
    RECORD_DROPPED,
    /** This node and a peer were seen to hold the same of a partition. */
    EXCHANGE_VERIFIED,
    EXCHANGE_FAILED,
    /** A peer's part of an exchange made no sense. */
    EXCHANGE_REFUSED,
    EXCHANGE_MET_GARBAGE,
    KEY_REPAIRED,
    /** A key was taken for different, and was not. */
    FALSE_REPAIR,
    TREE_REBUILT,
    LEAVES_REHASHED,
    TOMBSTONE_COLLECTED,
    /** A context was shortened by what can come back no more. */
    CONTEXT_SHORTENED,
    /** Totals of a map's counters were summed into one. */
    TOTALS_FOLDED,
    /** A node was told to drop a tombstone of which it cannot itself prove that it may go. */
    DROP_REFUSED,
    /** A replica replaced a record's expired values with tombstones. */
    RECORD_EXPIRED,
    /** A replica found a strong key's value due, and saw it deleted. */
    REGISTER_EXPIRED,
    SCRUB_FOUND_DAMAGE,
    /** A node that goes by an older ring was rejected. */
    OTHER_EPOCH_REFUSED,
    /** A strict request was rejected, or could not be answered, for want of a lease on the ring. */
    LEASE_MISSING,
    /** The ring changed, and a request that had no answer yet began again by the new one. */
    REPLANNED,
    /** Others remember a later state of this node's directory than it is in. */
    FOLDER_ROLLED_BACK,
    /** The replicas of a strong key were asked to vote. */
    STRONG_ROUND,
    /** They had to be asked for promises first, which is a second round trip. */
    STRONG_PREPARE,
    /** A round came to nothing, and began again. */
    STRONG_SECOND_ROUND,
    /** A replica had promised a higher ballot to another proposer. */
    STRONG_BALLOT_REFUSED,
    /** A client was told that its change may or may not have taken effect. */
    STRONG_OUTCOME_UNKNOWN,
    /** The replicas of a strong key differed, and a read had to go to the key's proposer. */
    STRONG_READ_PROPOSED,
    STRONG_KEY_REPAIRED,
    STRONG_TOMBSTONE_COLLECTED,
    STRONG_RECEIPTS_ARCHIVED,
    TRANSACTION_COMMITTED,
    /** A transaction's condition failed, it was fenced, or another one had had its id. */
    TRANSACTION_REFUSED,
    /** A client was told to send its transaction again. */
    TRANSACTION_UNDECIDED,
    /** A coordinator began another try. */
    TRANSACTION_TRIED_AGAIN,
    /** A try had been open for too long, and was to be aborted. */
    TRANSACTION_ABORTED,
    /** A request came to a key that a transaction held. */
    INTENT_MET,
    /** A snapshot's keys kept changing, so it held them. */
    SNAPSHOT_HELD_KEYS
}

package coterie.replication.shard;

import java.util.Locale;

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
    READ_QUERIED_ALL_MEMBERS("read-asked-everybody"),
    REPLICA_UNVERIFIED,
    KEY_VERIFIED,
    WRITE_FORWARDED,
    FORWARD_TRIED_NEXT,
    /** The replicas of a write's key were asked who is there, before one was handed the write. */
    FORWARD_PROBED,
    FORWARD_REPLY_REPEATED("forward-answered-again"),
    FORWARD_DUPLICATE_IN_FLIGHT("forward-joined"),
    FORWARD_REPLY_EVICTED("forward-forgotten"),
    REQUEST_SHED,
    REQUEST_TIMED_OUT,
    QUORUM_IMPOSSIBLE,
    LATE_REPLY_IGNORED,
    LISTING_TRIED_NEXT,
    MEMBER_UNREACHABLE("member-lost"),
    MEMBER_REACHABLE_AGAIN("member-back"),
    MEMBER_SUSPECTED,
    SUSPICION_CONFIRMED,
    SUSPICION_REFUTED,
    PROBE_RELAYED,
    RELAY_REFUSED,
    INDIRECT_PROBE_SUCCEEDED("indirect-probe-saved"),
    LOCAL_HEALTH_LOWERED,
    LOCAL_HEALTH_RESTORED,
    RUMOURS_DEFERRED("rumours-held-back"),
    LIVENESS_TABLES_EXCHANGED("states-exchanged"),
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
    HINT_STORED("hint-kept"),
    /** No hint could be kept, and a comparison is owed in its place. */
    HINT_NOT_STORED("hint-missed"),
    /** A replica was compared with all others since a hint for it was missed. */
    LOST_HINT_REPAIRED("missed-hint-made-good"),
    HINT_DELIVERED,
    /** A hint that counted was taken by another primary than the one that it was kept for. */
    HINT_STORED_BY_OTHER_PRIMARY("hint-offered"),
    /** A hint that never counted was given up for its age. */
    HINT_EXPIRED,
    /** A hint was brought to those who hold its key now, in the place of its target. */
    HINT_REROUTED,
    /** A new replica was made, and compared with all old ones. */
    REPLICA_TRANSFER_COMPLETED("replica-made"),
    /** An old replica did not give its records, and another one was asked. */
    FETCH_TRIED_NEXT,
    /** A record was brought to those who hold its key now, since one of them lacked it. */
    RECORD_HANDED_OVER,
    /** A record was dropped where it is held no more. */
    RECORD_DROPPED,
    /** This node and a peer were seen to hold the same of a partition. */
    REPAIR_SESSION_VERIFIED("exchange-verified"),
    REPAIR_SESSION_FAILED("exchange-failed"),
    /** A peer's part of an exchange made no sense. */
    REPAIR_REQUEST_REJECTED("exchange-refused"),
    REPAIR_REPLY_INVALID("exchange-met-garbage"),
    KEY_REPAIRED,
    /** A key was taken for different, and was not. */
    UNNECESSARY_KEY_REPAIR("false-repair"),
    TREE_REBUILT,
    LEAVES_REHASHED,
    TOMBSTONE_PURGED("tombstone-collected"),
    /** A context was shortened by what can come back no more. */
    CONTEXT_PRUNED("context-shortened"),
    /** Totals of a map's counters were summed into one. */
    COUNTER_TOTALS_FOLDED("totals-folded"),
    /** A node was told to drop a tombstone of which it cannot itself prove that it may go. */
    PURGE_REJECTED("drop-refused"),
    /** A replica replaced a record's expired values with tombstones. */
    RECORD_EXPIRED,
    /** A replica found a strong key's value due, and saw it deleted. */
    REGISTER_EXPIRED,
    SCRUB_FOUND_CORRUPTION("scrub-found-damage"),
    /** A node that goes by an older ring was rejected. */
    STALE_EPOCH_REJECTED("other-epoch-refused"),
    /** A strict request was rejected, or could not be answered, for want of a lease on the ring. */
    LEASE_MISSING,
    /** The ring changed, and a request that had no answer yet began again by the new one. */
    REPLANNED,
    /** Others remember a later state of this node's directory than it is in. */
    DATA_DIRECTORY_ROLLED_BACK("folder-rolled-back"),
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
    STRONG_TOMBSTONE_PURGED("strong-tombstone-collected"),
    STRONG_RECEIPTS_ARCHIVED,
    TRANSACTION_COMMITTED,
    /** A transaction's condition failed, it was fenced, or another one had had its id. */
    TRANSACTION_REFUSED,
    /** A client was told to send its transaction again. */
    TRANSACTION_UNDECIDED,
    /** A coordinator began another try. */
    TRANSACTION_RETRIED("transaction-tried-again"),
    /** A try had been open for too long, and was to be aborted. */
    TRANSACTION_ABORTED,
    /** A request came to a key that a transaction held. */
    INTENT_ENCOUNTERED("intent-met"),
    /** A snapshot's keys kept changing, so it held them. */
    SNAPSHOT_LOCKED_KEYS("snapshot-held-keys");

    private final String label;

    Event() {
        this.label = name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    Event(String label) {
        this.label = label;
    }

    /** The value of the metric's {@code event} tag, which must not change once it is released. */
    public String label() {
        return label;
    }
}

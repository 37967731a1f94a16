package coterie.cluster.environment;

import java.util.Locale;

/**
 * A countable event on a node. Events are exported as metrics, and tests use them as coverage marks
 * to show that every rare branch has run.
 */
public enum Event {
    /** A read queried another replica, because one was slow. */
    READ_HEDGED,
    /** Read repair updated a stale replica. */
    READ_REPAIRED,
    /** A read had to write its result to a quorum before responding. */
    READ_WROTE_BACK,
    /** A read queried replicas beyond its quorum to cover the client's context. */
    READ_WAITED_FOR_CONTEXT,
    /** The replies to a read did not cover the client's context, so all members were queried. */
    READ_QUERIED_ALL_MEMBERS("read-asked-everybody"),
    /** A read received a reply from a replica that may have lost writes. */
    REPLICA_UNVERIFIED,
    /** A corrupt or unverified record was recovered from the other replicas. */
    KEY_VERIFIED,
    WRITE_FORWARDED,
    /** A replica rejected a forwarded write, so the write was routed again. */
    FORWARD_TRIED_NEXT,
    /** A write waited for the probe of a replica before it was forwarded. */
    FORWARD_PROBED,
    /** A duplicate of a forwarded write received the cached reply. */
    FORWARD_REPLY_REPEATED("forward-answered-again"),
    /** A duplicate of a forwarded write arrived while the original was running. */
    FORWARD_DUPLICATE_IN_FLIGHT("forward-joined"),
    /** A forwarded write was evicted early from the full deduplication cache. */
    FORWARD_REPLY_EVICTED("forward-forgotten"),
    /** A request was rejected because the node was overloaded. */
    REQUEST_SHED,
    REQUEST_TIMED_OUT,
    /** A shard did not run for about a second or more, so its input may be stale. */
    SHARD_PAUSED,
    /** A request failed early, because its quorum could no longer be met. */
    QUORUM_IMPOSSIBLE,
    LATE_REPLY_IGNORED,
    /** A replica failed during a key listing, so the next one was tried. */
    LISTING_TRIED_NEXT,
    /** A member became unreachable. */
    MEMBER_UNREACHABLE("member-lost"),
    /** A member became reachable again. */
    MEMBER_REACHABLE_AGAIN("member-back"),
    MEMBER_SUSPECTED,
    /** An additional node reported that a suspected member may have failed. */
    SUSPICION_CONFIRMED,
    /** This node refuted a rumour that it is suspect or dead. */
    SUSPICION_REFUTED,
    /** This node pinged a member on behalf of another node. */
    PROBE_RELAYED,
    /** A ping was not relayed: its target is unknown, or too many are pending. */
    RELAY_REFUSED,
    /** A relayed ping succeeded after the direct ping had timed out. */
    INDIRECT_PROBE_SUCCEEDED("indirect-probe-saved"),
    /** This node lengthened its probe timeouts, because it seems slow itself. */
    LOCAL_HEALTH_LOWERED,
    /** This node's probe timeouts returned to normal. */
    LOCAL_HEALTH_RESTORED,
    /** More rumours were queued than fit in one gossip message. */
    RUMOURS_DEFERRED("rumours-held-back"),
    /** A peer sent its full liveness table, because it differed from this node's. */
    LIVENESS_TABLES_EXCHANGED("states-exchanged"),
    /** Two replicas held contradictory records that could not be merged. */
    REPLICAS_DIVERGED,
    /** A request was rejected because its target is not a replica of the key. */
    MISDIRECTED,
    /** A fallback was queried in place of a primary. */
    READ_FELL_BACK,
    /** A write was sent to a fallback after a replica failed or was slow. */
    WRITE_FELL_BACK,
    WRITE_COORDINATED_BY_FALLBACK,
    /** Several writes shared one round. */
    WRITES_SHARED_ROUND,
    /** A resend did not cancel its earlier attempts, because the key's context was full. */
    CANCELLATION_OMITTED,
    /**
     * The coordinator stored a hint for a primary that did not acknowledge. Hints for primaries
     * already known to be unreachable are committed with the write, and are not counted.
     */
    HINT_STORED("hint-kept"),
    /** A hint could not be stored, so a pending repair was recorded instead. */
    HINT_NOT_STORED("hint-missed"),
    /** A replica whose hint was lost has since been compared with all other replicas. */
    LOST_HINT_REPAIRED("missed-hint-made-good"),
    HINT_DELIVERED,
    /** An expired hint that had counted towards W was stored by a primary other than its target. */
    HINT_STORED_BY_OTHER_PRIMARY("hint-offered"),
    /** An expired hint that had not counted towards W was dropped. */
    HINT_EXPIRED,
    /** A hint was delivered to its key's current replicas instead of its target. */
    HINT_REROUTED,
    /** A new replica was built, and compared with all old replicas. */
    REPLICA_TRANSFER_COMPLETED("replica-made"),
    /** Fetching records from an old replica failed, so the next one was tried. */
    FETCH_TRIED_NEXT,
    /** During a handover, a record was sent to a current replica that lacked it. */
    RECORD_HANDED_OVER,
    /** This node dropped a record that it no longer replicates. */
    RECORD_DROPPED,
    /** An anti-entropy repair session verified a partition with a peer. */
    REPAIR_SESSION_VERIFIED("exchange-verified"),
    /** A repair session ended without verifying its partition. */
    REPAIR_SESSION_FAILED("exchange-failed"),
    /** This node rejected a peer's repair request. */
    REPAIR_REQUEST_REJECTED("exchange-refused"),
    /** A peer sent an invalid reply to a repair request. */
    REPAIR_REPLY_INVALID("exchange-met-garbage"),
    /** Anti-entropy repair updated a key that differed between two replicas. */
    KEY_REPAIRED,
    /** A key seemed to differ between two replicas, but was equal. */
    UNNECESSARY_KEY_REPAIR("false-repair"),
    /** A partition's Merkle trees were rebuilt from its records. */
    TREE_REBUILT,
    /** Merkle tree leaves that still differed after a repair were recomputed. */
    LEAVES_REHASHED,
    /** An ordinary key's tombstone was purged. */
    TOMBSTONE_PURGED("tombstone-collected"),
    /** Obsolete entries were pruned from a context. */
    CONTEXT_PRUNED("context-shortened"),
    /** Totals of a map's counters were summed into one. */
    COUNTER_TOTALS_FOLDED("totals-folded"),
    /** This node declined to drop a tombstone that its own purge proof does not cover. */
    PURGE_REJECTED("drop-refused"),
    /** A replica replaced a record's expired values with tombstones. */
    RECORD_EXPIRED,
    /** A replica found that a strong key's value had expired, and the value was deleted. */
    REGISTER_EXPIRED,
    /** The scrub found a corrupt or unverified record. */
    SCRUB_FOUND_CORRUPTION("scrub-found-damage"),
    /** A request from a node with an older ring was rejected. */
    STALE_EPOCH_REJECTED("other-epoch-refused"),
    /** A strict request failed because the node had no ring lease. */
    LEASE_MISSING,
    /** A request in flight was restarted after a ring change. */
    REPLANNED,
    /** This node's data directory was rolled back: peers remember a later state of it. */
    DATA_DIRECTORY_ROLLED_BACK("folder-rolled-back"),
    /**
     * An operator let this node serve from a directory that was rolled back past a purge, and so
     * can bring deleted keys back.
     */
    OLD_COPY_ACCEPTED,
    /**
     * This node serves from a rolled-back directory that may bring deleted keys back: an older
     * release kept no record of whether it has purged tombstones since.
     */
    OLD_COPY_UNCHECKED,
    /** The replicas of a strong key were asked to vote. */
    STRONG_ROUND,
    /** A Paxos prepare phase was needed first, which costs a second round trip. */
    STRONG_PREPARE,
    /** A Paxos round failed and was retried. */
    STRONG_SECOND_ROUND,
    /** A replica had promised a higher ballot to another proposer. */
    STRONG_BALLOT_REFUSED,
    /** A client was told that its change may or may not have taken effect. */
    STRONG_OUTCOME_UNKNOWN,
    /** The replicas of a strong key differed, and a read had to go to the key's proposer. */
    STRONG_READ_PROPOSED,
    STRONG_KEY_REPAIRED,
    /** A strong key's tombstone was purged. */
    STRONG_TOMBSTONE_PURGED("strong-tombstone-collected"),
    /** A strong key's receipts (write results kept for retries) were archived. */
    STRONG_RECEIPTS_ARCHIVED,
    TRANSACTION_COMMITTED,
    /** A transaction failed its condition or fencing check, or reused another transaction's id. */
    TRANSACTION_REFUSED,
    /** A client was told to send its transaction again. */
    TRANSACTION_UNDECIDED,
    /** A coordinator started another attempt of a transaction. */
    TRANSACTION_RETRIED("transaction-tried-again"),
    /** A transaction attempt was open for too long, so its abort was requested. */
    TRANSACTION_ABORTED,
    /** A request found a transaction's intent on its key. */
    INTENT_ENCOUNTERED("intent-met"),
    /** A snapshot read locked its keys, because they kept changing. */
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

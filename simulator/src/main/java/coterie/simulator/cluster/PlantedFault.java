package coterie.simulator.cluster;

/**
 * A bug that is deliberately planted in every node of a run, to verify that a checker detects it.
 * Faults are injected by the simulator's wrappers and are not in the node's code.
 */
public enum PlantedFault {
    /** No fault. */
    NONE,
    /** A shard keeps its old incarnation after a crash. */
    KEEPS_INCARNATION,
    /** A replica that lost a record recreates it under its old actor, instead of a new one. */
    KEEPS_BIRTH,
    /** A strict read's write-back is not sent, yet counts as stored. */
    DROPS_WRITE_BACK,
    /** A fallback for an unreachable primary is counted as that primary. */
    COUNTS_FALLBACK,
    /** An update is acknowledged before it is synced. */
    ACKNOWLEDGES_EARLY,
    /** A merge keeps only the sibling with the latest wall-clock time. */
    MERGES_BY_WALL_CLOCK,
    /** An unverified record, which may lack writes, counts towards strict reads. */
    TRUSTS_UNVERIFIED,
    /** A write that is forwarded twice is carried out twice. */
    FORGETS_FORWARDED,
    /** A forwarded write that was applied is reported as rejected because of overload. */
    DENIES_FORWARDED,
    /** A replica applies a forwarded write but rejects it, so the next issues a second dot. */
    COORDINATES_TWICE,
    /**
     * The receipt of a forwarded write lists the coordinator instead of each replica that
     * acknowledged it.
     */
    INVENTS_EVIDENCE,
    /** A superseded value is sent to a replica again. */
    RESURRECTS,
    /**
     * A write returns a context that covers all the coordinator's siblings, even those that the
     * client has not seen.
     */
    CLAIMS_UNSEEN,
    /** A write returns an empty context. */
    FORGETS_CONTEXT,
    /** Timers of more than a second, such as request deadlines, never fire. */
    LOSES_TIMERS,
    /** A timer of more than a second takes twice as long. */
    DELAYS_TIMERS,
    /** A replica lists all keys but the first. */
    HIDES_KEYS,
    /** A replica acknowledges records from other nodes without storing them. */
    IGNORES_MERGES,
    /** A node deletes its hints at start-up. */
    DROPS_HINTS,
    /** A hint that counted towards a write quorum expires like any other hint. */
    UNCOUNTS_HINTS,
    /** A delivered hint is removed even if it has changed since it was sent. */
    REMOVES_CHANGED_HINTS,
    /** No pending repair is stored for a discarded hint. */
    FORGETS_OWED,
    /** A tombstone is purged after a fixed time, even if some replicas lack it. */
    COLLECTS_ON_TIME_ALONE,
    /**
     * A context is pruned after a fixed time, even if some replicas still store values that it
     * covers.
     */
    SHORTENS_ON_TIME_ALONE,
    /** A replica that lost its disk replies to strict reads as if it were verified. */
    ANSWERS_UNVERIFIED,
    /** After a crash, a node uses outdated Merkle trees for anti-entropy repair. */
    TRUSTS_STALE_TREES,
    /** The pending repair for a discarded hint is marked as done without a repair session. */
    SETTLES_UNPAID,
    /**
     * A replica always reports that it has completed anti-entropy repair with all other replicas.
     */
    CLAIMS_COMPARISONS,
    /** A replica always reports that it has no records. */
    DENIES_RECORDS,
    /** A witness in a rollback check omits the age of the process run that it has recorded. */
    ACCUSES_BY_ANY_LIFE,

    /** A member reports the latest epoch, even if its requests still use an older one. */
    CLAIMS_EPOCH,
    /** A member reports unfinished transfers as complete, so that reads move to it too early. */
    CLAIMS_COPIES,
    /**
     * A member starts its transfers before all other members have adopted the first epoch of the
     * ring change.
     */
    SKIPS_DRAIN,
    /** A member that cannot reach the leader treats its ring lease as renewed. */
    IGNORES_LEASE,
    /** A node's clock stops while its machine is suspended. */
    SLEEPS_THROUGH_LEASE,
    /** The leader does not wait for the leases of unresponsive members to expire. */
    PASSES_THE_SILENT,
    /** During a ring change, writes go only to the ring that serves reads. */
    WRITES_TO_ONE_RING,
    /** An old replica drops the records that are moving away as soon as a ring change begins. */
    DROPS_TOO_EARLY;
}

package coterie.simulator.check;

/**
 * The properties that must hold in every run of the cluster simulation. The constant names appear
 * in the output of {@code coterie simulate}.
 */
public enum Rule {
    /**
     * A write that was acknowledged or read survives, unless a client that had seen it superseded
     * it.
     */
    NO_WRITE_LOST,
    /** Every sibling is a value that a client wrote, and each write has only one dot. */
    NO_SIBLING_INVENTED,
    /** A value is never a sibling of a write that superseded it. */
    SUPERSEDED_IS_GONE,
    /** A deleted value never reappears after its tombstone is purged. */
    NOTHING_COMES_BACK,
    /**
     * A read reflects every write acknowledged before it began, if R + W exceeds the larger N of
     * the two requests.
     */
    NO_STALE_READ,
    /**
     * Reads are monotonic: a read reflects everything that an earlier majority read returned, if
     * their quorums intersect.
     */
    NO_READ_GOES_BACK,
    /** The context of a response covers the context of its request. */
    CONTEXT_IS_HONOURED,
    /** A context covers only writes that its holder has seen or knows to be superseded. */
    NO_CONTEXT_OVERREACHES,
    /** A dot is issued only once, and no context covers it before that. */
    DOTS_ARE_UNIQUE,
    /**
     * The receipt of a response lists enough distinct primaries or, in a sloppy quorum, their
     * fallbacks.
     */
    EVIDENCE_COUNTS,
    /**
     * Every primary in a write's receipt has the write and its N on disk. Every fallback stores
     * them as a hint, or has delivered them to a primary.
     */
    ACKNOWLEDGED_IS_DURABLE,
    /**
     * A hint is removed only if its target stores it durably, or a repair with the target is
     * pending. A hint that counted towards a write quorum is removed only after some primary stores
     * it.
     */
    HINTS_END_WELL,
    /** A write that was reported as not applied never becomes visible. */
    NOTHING_DONE_IS_NOTHING,
    /** Every request gets exactly one response, within its timeout. */
    ANSWERED_ONCE,
    /**
     * A listing is sorted, and contains only keys that were written. After healing, it contains
     * exactly the live keys.
     */
    LISTING_IS_TRUE,
    /**
     * After all faults have ended, the replicas become equal and verified without client reads, no
     * repair stays pending, and reads succeed.
     */
    REPLICAS_CONVERGE,
    /** Once the replicas are equal, rounds of anti-entropy find nothing to repair. */
    REPAIR_COMES_TO_REST,
    /**
     * The pending repair for a discarded hint is cleared only after the hint's target has caught
     * up.
     */
    OWED_IS_PAID,
    /** Only a node that has lost data reports a loss, or a rollback of its data directory. */
    NO_FALSE_ACCUSATION,

    /** Each slot of the metadata log has one entry, which produces the same state on every node. */
    ONE_DECISION,
    /**
     * Epochs increase by one, and no node returns to older metadata or uses metadata that was never
     * decided.
     */
    EPOCHS_FOLLOW,
    /** In every epoch, every partition has as many distinct replicas as a request may require. */
    RINGS_ARE_WHOLE,
    /**
     * A strict request is served only under an epoch whose quorums intersect those of the latest
     * epoch.
     */
    EPOCHS_MEET,
    /** With a majority of the voters and a healthy network, a ring change finishes in time. */
    CHANGES_END,
    /** No node detects contradictory replicas or crashes with an exception. */
    NO_NODE_BREAKS
}

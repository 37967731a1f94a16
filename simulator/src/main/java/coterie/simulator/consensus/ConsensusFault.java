package coterie.simulator.consensus;

/**
 * A bug that is deliberately planted in every node of a run, to verify that the checker detects it.
 * Faults are injected by the simulator's wrappers and are not in production code.
 */
enum ConsensusFault {
    /** No fault. */
    NONE,
    /** An acceptor that restarts forgets what it has promised. */
    FORGETS_PROMISE,
    /** An acceptor that restarts forgets what it has accepted. */
    FORGETS_VOTE,
    /**
     * A voter that lost its disk votes immediately under its old incarnation, without being
     * admitted again.
     */
    VOTES_WHEN_WIPED,
    /**
     * An initial member votes before the others have confirmed that they know no other incarnation
     * of it.
     */
    SKIPS_ENROLMENT,
    /** An acceptor accepts in a lower ballot than it has promised. */
    ACCEPTS_BELOW_PROMISE,
    /** A new proposer proposes its own entry, whatever was accepted. */
    IGNORES_ACCEPTED,
    /** Messages are sent before the state that they depend on is durable. */
    SENDS_BEFORE_PERSIST,
    /** An acceptor confirms a ballot lower than one that it has promised. */
    CONFIRMS_ALWAYS,
    /** A snapshot omits the ids of recently chosen proposals. */
    SNAPSHOT_OMITS_PROPOSAL_IDS,
    /** A learner receives a different entry from the one that was chosen. */
    LEARNS_WRONG_ENTRY,
    /** A proposal with an unknown outcome is reported as having no effect. */
    REPORTS_UNKNOWN_AS_INEFFECTIVE,
    /** All Prepare messages are lost. */
    LOSES_PREPARE,
    /** A Raft server votes for every candidate in its current term. */
    RAFT_VOTES_TWICE,
    /** A Raft server votes for a candidate whose history is behind its own. */
    RAFT_VOTES_FOR_STALE_CANDIDATE,
    /** A Raft server loses its acknowledged but uncommitted items on restart. */
    RAFT_FORGETS_ITEMS,
    /** A Raft server acknowledges items from the leader of an earlier term. */
    RAFT_FOLLOWS_OLD_TERM,
    /** A Raft server commits each item as soon as it receives it. */
    RAFT_COMMITS_ON_RECEIPT,
    /** A Raft leader commits an item of an earlier term as soon as a majority stores it. */
    RAFT_COMMITS_OLD_TERM,
    /** A ZAB candidate proceeds although a supporter has a more recent history. */
    ZAB_IGNORES_RECENCY,
    /** A ZAB process promises the same epoch to two candidates. */
    ZAB_PROMISES_TWICE,
    /** A ZAB process stores a new epoch as current before it stores that epoch's history. */
    ZAB_EPOCH_WITHOUT_HISTORY,
    /** A ZAB process loses its acknowledged but undelivered proposals on restart. */
    ZAB_FORGETS_PROPOSALS,
    /** A ZAB process acknowledges proposals from an epoch before the one that it has promised. */
    ZAB_FOLLOWS_OLD_EPOCH,
    /** A ZAB process delivers all its proposals on any commit message. */
    ZAB_DELIVERS_ALL
}

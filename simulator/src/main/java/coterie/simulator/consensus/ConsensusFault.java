package coterie.simulator.consensus;

/**
 * A bug that is deliberately planted in every node of a run, to verify that the checker detects it.
 * Faults are injected by the simulator's wrappers and are not in production code.
 */
enum ConsensusFault {
    /** No mistake. */
    NONE,
    /** An acceptor that restarts forgets what it has promised. */
    FORGETS_PROMISE,
    /** An acceptor that restarts forgets what it has accepted. */
    FORGETS_VOTE,
    /** A voter that lost its disk votes at once, under the incarnation that was admitted. */
    VOTES_WHEN_WIPED,
    /** A founder votes before others have said that they know it under no other incarnation. */
    SKIPS_ENROLMENT,
    /** An acceptor accepts in a lower ballot than it has promised. */
    ACCEPTS_BELOW_PROMISE,
    /** A new proposer proposes its own entry, whatever was accepted. */
    IGNORES_ACCEPTED,
    /** What rests on a write to the disk is sent before the write. */
    SENDS_BEFORE_PERSIST,
    /** An acceptor confirms a ballot lower than one that it has promised. */
    CONFIRMS_ALWAYS,
    /** A snapshot does not say which proposals have been chosen lately. */
    SNAPSHOT_OMITS_PROPOSAL_IDS,
    /** A learner takes an entry for another one. */
    LEARNS_WRONG_ENTRY,
    /** What may yet be chosen is said to have no effect. */
    REPORTS_UNKNOWN_AS_INEFFECTIVE,
    /** Nobody ever hears of a new ballot. */
    LOSES_PREPARE,
    /** A server of Raft gives its vote to whoever asks in its term. */
    RAFT_VOTES_TWICE,
    /** It votes for a candidate whose history is behind its own. */
    RAFT_VOTES_FOR_STALE_CANDIDATE,
    /** It restarts without the items that it has acknowledged and not seen committed. */
    RAFT_FORGETS_ITEMS,
    /** It acknowledges the items of a leader whose term is over. */
    RAFT_FOLLOWS_OLD_TERM,
    /** It takes each item that it is sent for committed. */
    RAFT_COMMITS_ON_RECEIPT,
    /** Its leader counts the copies of an earlier term's item as it counts those of its own. */
    RAFT_COMMITS_OLD_TERM,
    /** A candidate of ZAB goes on although a supporter has a more recent history. */
    ZAB_IGNORES_RECENCY,
    /** A process promises one epoch to two candidates. */
    ZAB_PROMISES_TWICE,
    /** It stores a new epoch as its current one before the history of that epoch. */
    ZAB_EPOCH_WITHOUT_HISTORY,
    /** It restarts without the proposals that it has acknowledged and not delivered. */
    ZAB_FORGETS_PROPOSALS,
    /** It acknowledges proposals of an epoch before the one that it has promised. */
    ZAB_FOLLOWS_OLD_EPOCH,
    /** It takes a commit for one of all that it has. */
    ZAB_DELIVERS_ALL
}

package coterie.consensus.member;

/** The rare events of the replicated log. They are counted, and their names appear in metrics. */
public enum LogEvent {
    /** A message from another generation was ignored. */
    OTHER_GENERATION,
    /** A request or reply came from a node that is not a voter. */
    NOT_A_VOTER,
    /** A vote came from an acceptor that has not been admitted. */
    UNADMITTED_VOTE,
    /**
     * A request used another node's ballot, or a reply referred to a ballot that this node never
     * used.
     */
    FORGED_BALLOT,
    /** A reply referred to a slot that this node has not reached. */
    IMPOSSIBLE_SLOT,
    /** A reply was late or a duplicate. */
    STALE_ANSWER,
    /** A node sent a proposal with another node's id. */
    FORGED_PROPOSAL,
    /** A proposal was rejected because too many are pending. */
    PROPOSALS_FULL,
    /** A ballot was rejected because a higher one had been promised. */
    BALLOT_REFUSED,
    /**
     * This node stopped leading or campaigning, because it saw a higher ballot or can no longer
     * vote.
     */
    STEPPED_DOWN,
    /** This node stepped down as leader because a majority stopped responding. */
    MAJORITY_LOST,
    /** A majority did not promise a new ballot in time. */
    CAMPAIGN_FAILED,
    /** This node became the leader. */
    ELECTED,
    /** A new leader found an accepted entry that may have been chosen, and proposed it again. */
    ENTRY_ADOPTED,
    /** The voters changed, or the log grew, and a proposer had to ask for promises again. */
    PREPARED_ANEW,
    /**
     * A chosen entry had no effect: it was a duplicate, was chosen too late, or was based on
     * outdated voters.
     */
    ENTRY_VOID,
    /** This node caught up by receiving entries from a peer. */
    CAUGHT_UP_BY_ENTRIES,
    /** This node caught up by installing a peer's snapshot. */
    CAUGHT_UP_BY_SNAPSHOT,
    /** A snapshot replaced all but the most recent entries. */
    LOG_TRUNCATED,
    /** This initial member may vote, because enough peers confirmed its incarnation. */
    ENROLLED,
    /**
     * An initial member presented a different incarnation than before, which means that it lost its
     * disk.
     */
    ENROLMENT_REFUSED,
    /** A voter asked to be admitted under its new incarnation. */
    ADMISSION_ASKED,
    /** This node switched to a newer generation that a forced recovery had started. */
    GENERATION_ADOPTED
}

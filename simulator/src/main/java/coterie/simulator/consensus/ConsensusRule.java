package coterie.simulator.consensus;

/** The properties that must hold in every consensus run. */
enum ConsensusRule {
    /** No two nodes ever learn different entries in a slot. */
    ONE_DECISION_PER_SLOT,
    /** Nodes that have applied the same slots are in the same state. */
    STATES_AGREE,
    /** A command is applied once, however often it was chosen. */
    APPLIED_ONCE,
    /** The outcome reported to a proposer matches what happened to its proposal. */
    REPORTED_OUTCOMES_ARE_CORRECT,
    /**
     * A leader whose leadership is confirmed as of some time knows every entry chosen before that
     * time.
     */
    CONFIRMED_LEADER_IS_CURRENT,
    /** Once the network is healthy, new proposals are chosen and all nodes learn them. */
    PROGRESS_IS_MADE,
    /** No node throws an exception. */
    NO_NODE_THROWS
}

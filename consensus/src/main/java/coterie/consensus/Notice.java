package coterie.consensus;

/** What the node that takes part hears of its log. */
public sealed interface Notice
        permits Notice.Learned, Notice.Installed, Notice.LeadershipConfirmed, ProposalOutcome {

    /**
     * An entry was chosen, and applied.
     *
     * @param effective whether it had an effect: it has none a second time, too late, or on voters
     *     that are no longer in force
     */
    record Learned(LogSlot slot, Entry entry, boolean effective) implements Notice {}

    /** The state machine was given a whole state. */
    record Installed(Generation generation, LogSlot slot) implements Notice {}

    /**
     * This node leads, and it knows all that was chosen before {@code sinceNanos}: a majority of
     * the voters has confirmed since that it follows no later leader.
     *
     * @param term another number each time that this node comes to lead in the same generation
     * @param next the first slot that this node has not learned
     * @param sinceNanos by this node's own clock
     */
    record LeadershipConfirmed(long term, LogSlot next, long sinceNanos) implements Notice {}
}

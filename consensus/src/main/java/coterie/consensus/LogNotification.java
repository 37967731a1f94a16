package coterie.consensus;

/** A notification from the replicated log to the local node. */
public sealed interface LogNotification
        permits LogNotification.Learned,
                LogNotification.SnapshotInstalled,
                LogNotification.LeadershipConfirmed,
                ProposalOutcome {

    /**
     * An entry was chosen and applied.
     *
     * @param effective whether the entry took effect; it does not if it is a duplicate, was chosen
     *     too late, or changes voters that are no longer current
     */
    record Learned(LogSlot slot, Entry entry, boolean effective) implements LogNotification {}

    /** The state machine was restored from a snapshot. */
    record SnapshotInstalled(Generation generation, LogSlot slot) implements LogNotification {}

    /**
     * This node is the leader and has learned everything chosen before {@code sinceNanos}. Since
     * then, a majority of the voters has confirmed that it follows no later leader.
     *
     * @param term a number that differs each time this node becomes leader within a generation
     * @param nextSlot the first slot that this node has not learned
     * @param sinceNanos a time on this node's clock
     */
    record LeadershipConfirmed(long term, LogSlot nextSlot, long sinceNanos)
            implements LogNotification {}
}

package coterie.consensus;

/** The outcome of a proposal, as reported to the node that proposed it. */
public sealed interface ProposalOutcome extends LogNotification {

    ProposalId id();

    /** The proposal was chosen, and every member applies it at this slot. */
    record Decided(ProposalId id, LogSlot slot) implements ProposalOutcome {}

    /** The proposal has had no effect and never will. */
    record Ineffective(ProposalId id) implements ProposalOutcome {}

    /** The proposal was never sent, so it has no effect. */
    record Rejected(ProposalId id, Cause cause) implements ProposalOutcome {}

    /** The proposal timed out. It may still be chosen. */
    record Unknown(ProposalId id) implements ProposalOutcome {}

    /** The reason why a proposal was never sent. */
    enum Cause {
        /** Too many proposals are pending. */
        FULL,
        /** No leader was found before the timeout. */
        NO_LEADER
    }
}

package coterie.consensus;

/** An entry of the replicated log, which occupies one slot. */
public sealed interface Entry {

    /** The estimated size of an entry in a message, excluding its payload. */
    int OVERHEAD_BYTES = 64;

    ProposalId id();

    /** Returns the approximate size of this entry in a message. */
    int sizeBytes();

    /**
     * A command for the {@link StateMachine}.
     *
     * @param bytes the command, which only the state machine interprets
     */
    record Command(ProposalId id, Bytes bytes) implements Entry {
        @Override
        public int sizeBytes() {
            return OVERHEAD_BYTES + bytes.size();
        }
    }

    /**
     * A reconfiguration that replaces the voters from the next slot on. It has no effect unless the
     * current voters are those that its proposer knew. Otherwise one of two concurrent changes
     * could undo the other, and a delayed change could restore a removed voter.
     *
     * @param before the voters that the proposer knew
     * @param after the new voters
     */
    record ChangeVoters(ProposalId id, Voters before, Voters after) implements Entry {
        @Override
        public int sizeBytes() {
            return OVERHEAD_BYTES * (1 + before.size() + after.size());
        }
    }
}

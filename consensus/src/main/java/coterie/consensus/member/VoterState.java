package coterie.consensus.member;

import coterie.consensus.LogSlot;

/** The protocol-specific durable state of a {@link Voter}. */
public interface VoterState {
    /** The state of a node that has never voted, in any protocol. */
    enum None implements VoterState {
        NONE
    }

    /**
     * Returns the part of this state that is still needed once all slots before {@code nextSlot}
     * are learned.
     */
    default VoterState discardBefore(LogSlot nextSlot) {
        return this;
    }
}

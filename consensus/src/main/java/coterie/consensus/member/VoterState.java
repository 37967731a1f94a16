package coterie.consensus.member;

import coterie.consensus.LogSlot;

/** The protocol-specific durable state of a {@link Voter}. */
public interface VoterState {
    /** The state of a node that has never voted, in any protocol. */
    enum None implements VoterState {
        NONE
    }

    /** What is still needed once all slots before this one are learned. */
    default VoterState discardBefore(LogSlot nextSlot) {
        return this;
    }
}

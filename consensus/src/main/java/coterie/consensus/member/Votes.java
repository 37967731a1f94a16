package coterie.consensus.member;

import coterie.consensus.LogSlot;

/** The protocol-specific durable state of a {@link Voter}. */
public interface Votes {
    /** The state of a node that has never voted, in any protocol. */
    enum None implements Votes {
        NONE
    }

    /** What is still needed once all slots before this one are learned. */
    default Votes from(LogSlot next) {
        return this;
    }
}

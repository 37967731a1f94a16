package coterie.consensus.member;

import coterie.consensus.LogSlot;

/** What a {@link Voter} must find again on its disk. */
public interface Votes {
    /** Of one that has never voted, in any protocol. */
    enum None implements Votes {
        NONE
    }

    /** What is still needed once all slots before this one are learned. */
    default Votes from(LogSlot next) {
        return this;
    }
}

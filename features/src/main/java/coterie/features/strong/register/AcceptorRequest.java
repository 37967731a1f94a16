package coterie.features.strong.register;

import coterie.cluster.register.Ballot;
import coterie.cluster.register.RegisterState;

/** A request to an acceptor of a strong key. */
public sealed interface AcceptorRequest {

    /** Requests the acceptor's state. */
    enum Read implements AcceptorRequest {
        READ,
        /** Omits the value, which another replica sends. */
        WITHOUT_VALUE
    }

    /** Phase 1: requests a promise to ignore lower ballots, and the acceptor's state. */
    record Prepare(Ballot ballot) implements AcceptorRequest {}

    /**
     * Phase 2: requests a vote for a state.
     *
     * @param nextBallot a higher ballot, to be promised along with the vote, so that the proposer's
     *     next round needs no phase 1
     */
    record Accept(Ballot ballot, RegisterState state, Ballot nextBallot)
            implements AcceptorRequest {}

    /**
     * Asks the acceptor to store another replica's state if it is newer than its own. This does not
     * count as a vote.
     */
    record Copy(Ballot ballot, RegisterState state) implements AcceptorRequest {}

    /**
     * The check before a purge: asks whether the acceptor voted in this ballot for a tombstone
     * without a fencing token, and holds nothing newer.
     */
    record CheckTombstone(Ballot ballot) implements AcceptorRequest {}

    /** Purges a tombstone for which all acceptors voted in this ballot. */
    record PurgeTombstone(Ballot ballot) implements AcceptorRequest {}
}

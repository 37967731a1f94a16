package coterie.replication.strong.register;

/** A request to an acceptor of a strong key. */
public sealed interface AcceptorRequest {

    /** Requests the acceptor's state. */
    enum Read implements AcceptorRequest {
        READ,
        /** Without the value, which another replica sends. */
        WITHOUT_VALUE
    }

    /** Phase 1: requests a promise to ignore lower ballots, and the acceptor's state. */
    record Prepare(Ballot ballot) implements AcceptorRequest {}

    /**
     * Phase 2: to vote for a state.
     *
     * @param nextBallot a higher ballot, to be promised along with the vote, so that the proposer's
     *     next round needs no phase 1
     */
    record Accept(Ballot ballot, RegisterState state, Ballot nextBallot)
            implements AcceptorRequest {}

    /** Offers another replica's state. */
    record Copy(Ballot ballot, RegisterState state) implements AcceptorRequest {}

    /**
     * Asks whether the acceptor voted for an unfenced tombstone in this ballot, and holds nothing
     * newer.
     */
    record CheckTombstone(Ballot ballot) implements AcceptorRequest {}

    /** Purges a tombstone for which all acceptors voted in this ballot. */
    record PurgeTombstone(Ballot ballot) implements AcceptorRequest {}
}

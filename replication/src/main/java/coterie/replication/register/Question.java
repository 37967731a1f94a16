package coterie.replication.register;

/** A request to an acceptor of a strong key. */
public sealed interface Question {

    /** Requests the acceptor's state. */
    enum Read implements Question {
        READ,
        /** Without the value, which another replica sends. */
        OUTLINE
    }

    /** Phase 1: requests a promise to ignore lower ballots, and the acceptor's state. */
    record Prepare(Ballot ballot) implements Question {}

    /**
     * Phase 2: to vote for a state.
     *
     * @param next a higher ballot, to be promised along with the vote, so that the proposer's next
     *     round needs no phase 1
     */
    record Accept(Ballot ballot, State state, Ballot next) implements Question {}

    /** Offers another replica's state. */
    record Copy(Ballot ballot, State state) implements Question {}

    /**
     * Asks whether the acceptor voted for an unfenced tombstone in this ballot, and holds nothing
     * newer.
     */
    record Hold(Ballot ballot) implements Question {}

    /** Purges a tombstone for which all acceptors voted in this ballot. */
    record Drop(Ballot ballot) implements Question {}
}

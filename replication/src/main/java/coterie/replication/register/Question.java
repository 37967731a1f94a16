package coterie.replication.register;

/** What a replica of a strong key is asked. */
public sealed interface Question {

    /** What it holds. */
    enum Read implements Question {
        READ,
        /** Without the value, which another replica sends. */
        OUTLINE
    }

    /** Phase 1 of a round: to take part in no lower ballot any more, and to say what it holds. */
    record Prepare(Ballot ballot) implements Question {}

    /**
     * Phase 2: to vote for a state.
     *
     * @param next a higher ballot, to be promised along with the vote, so that the proposer's next
     *     round needs no phase 1
     */
    record Accept(Ballot ballot, State state, Ballot next) implements Question {}

    /** To take note of what another replica holds. */
    record Copy(Ballot ballot, State state) implements Question {}

    /**
     * Whether it has voted in this ballot for a tombstone that no lock guards, and holds nothing
     * later.
     */
    record Hold(Ballot ballot) implements Question {}

    /** To forget a tombstone, for which all have voted in this ballot. */
    record Drop(Ballot ballot) implements Question {}
}

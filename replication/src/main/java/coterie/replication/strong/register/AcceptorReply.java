package coterie.replication.strong.register;

/** An acceptor's response to a {@link AcceptorRequest}. */
public sealed interface AcceptorReply {

    /**
     * The acceptor's state. In response to {@link AcceptorRequest.Prepare} it is also a promise.
     *
     * @param ballot of the state
     * @param voted whether the acceptor voted for the state in that ballot, rather than only copied
     *     it
     * @param isComplete whether the acceptor still knows all its votes; if not, it counts in no
     *     quorum that determines the chosen state
     */
    record CurrentState(Ballot ballot, boolean voted, boolean isComplete, RegisterState state)
            implements AcceptorReply {

        CurrentState withoutValues() {
            return new CurrentState(ballot, voted, isComplete, state.withoutValues());
        }
    }

    /**
     * It has voted.
     *
     * @param nextPromised whether the next ballot is promised, too
     */
    record Voted(boolean nextPromised) implements AcceptorReply {}

    /** The acceptor has promised a higher ballot. */
    record Refused(Ballot promised) implements AcceptorReply {}

    /** Whether the acceptor holds the requested state, or has performed the requested action. */
    record Confirmation(boolean isConfirmed) implements AcceptorReply {}
}

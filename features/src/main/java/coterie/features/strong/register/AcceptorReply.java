package coterie.features.strong.register;

import coterie.cluster.register.Ballot;
import coterie.cluster.register.RegisterState;

/** An acceptor's reply to an {@link AcceptorRequest}. */
public sealed interface AcceptorReply {

    /**
     * The acceptor's state. In reply to {@link AcceptorRequest.Prepare} it is also a promise.
     *
     * @param ballot the ballot in which the state was proposed
     * @param voted whether the acceptor voted for the state in that ballot, rather than only copied
     *     it
     * @param isComplete whether the acceptor has lost none of its votes; otherwise it counts in no
     *     quorum that determines the chosen state
     */
    record CurrentState(Ballot ballot, boolean voted, boolean isComplete, RegisterState state)
            implements AcceptorReply {

        CurrentState withoutValues() {
            return new CurrentState(ballot, voted, isComplete, state.withoutValues());
        }
    }

    /**
     * The acceptor has voted for the proposed state.
     *
     * @param nextPromised whether it has also promised the proposer's next ballot
     */
    record Voted(boolean nextPromised) implements AcceptorReply {}

    /** The acceptor has promised a higher ballot. */
    record Refused(Ballot promised) implements AcceptorReply {}

    /**
     * The reply to a copy, a purge check or a purge.
     *
     * @param isConfirmed whether the acceptor has stored the copy, holds the tombstone, or has
     *     purged it, respectively
     */
    record Confirmation(boolean isConfirmed) implements AcceptorReply {}
}

package coterie.consensus.paxos;

import coterie.consensus.Entry;
import coterie.consensus.Generation;
import coterie.consensus.LogMessage;
import coterie.consensus.LogSlot;
import org.jspecify.annotations.Nullable;

/**
 * The messages between Paxos proposers and acceptors.
 *
 * <p>The names follow Lamport, "Paxos Made Simple" (2001), §2.2: prepare and promise are phase 1,
 * and accept and accepted are phase 2.
 */
public sealed interface PaxosMessage extends LogMessage {

    @Override
    default boolean isVoteRequest() {
        return this instanceof PaxosRequest;
    }

    /** A request from a proposer to the voters. Its ballot identifies the proposer. */
    sealed interface PaxosRequest extends PaxosMessage {
        /** The first slot that the proposer has not learned. */
        LogSlot slot();

        /** The proposer's ballot. */
        Ballot ballot();
    }

    /** A voter's response to a proposer. */
    sealed interface PaxosResponse extends PaxosMessage {
        /** The request's slot. */
        LogSlot slot();

        /** The request's ballot. */
        Ballot ballot();
    }

    /** A response that counts towards a majority. */
    sealed interface CountedResponse extends PaxosResponse {
        /** The acceptor's incarnation. */
        long incarnation();
    }

    /** Phase 1: promise to accept nothing in a lower ballot, in this slot and all after it. */
    record Prepare(Generation generation, LogSlot slot, Ballot ballot) implements PaxosRequest {}

    /**
     * The durable promise in response to {@link Prepare}.
     *
     * @param accepted what the acceptor has accepted in this slot, if anything
     */
    record Promise(
            Generation generation,
            LogSlot slot,
            Ballot ballot,
            long incarnation,
            @Nullable Vote accepted)
            implements CountedResponse {}

    /** Phase 2: accept this entry. */
    record Accept(Generation generation, LogSlot slot, Ballot ballot, Entry entry)
            implements PaxosRequest {}

    /** The entry has been durably accepted. */
    record Accepted(Generation generation, LogSlot slot, Ballot ballot, long incarnation)
            implements CountedResponse {}

    /**
     * The leader's periodic heartbeat, which asks whether its ballot is still the highest promised.
     */
    record Confirm(Generation generation, LogSlot slot, Ballot ballot, long round)
            implements PaxosRequest {}

    /**
     * The acceptor has promised nothing above this ballot.
     *
     * @param round the round of the request
     */
    record Confirmed(
            Generation generation, LogSlot slot, Ballot ballot, long incarnation, long round)
            implements CountedResponse {}

    /**
     * Rejects a ballot that is too low.
     *
     * @param promised the higher ballot that the acceptor has promised
     */
    record Refuse(Generation generation, LogSlot slot, Ballot ballot, Ballot promised)
            implements PaxosResponse {}

    /**
     * The voter may not vote, because its incarnation has not been admitted.
     *
     * @param incarnation the incarnation to admit
     */
    record Unadmitted(Generation generation, LogSlot slot, Ballot ballot, long incarnation)
            implements PaxosResponse {}

    /** This entry was chosen in that slot. Sent once to all members. */
    record Chosen(Generation generation, LogSlot slot, Ballot ballot, Entry entry)
            implements PaxosMessage {}
}

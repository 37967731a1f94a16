package coterie.consensus.paxos;

import coterie.consensus.Entry;
import coterie.consensus.Generation;
import coterie.consensus.LogMessage;
import coterie.consensus.LogSlot;
import org.jspecify.annotations.Nullable;

/**
 * What proposers and acceptors say to each other.
 *
 * <p>The names are those of Lamport, "Paxos Made Simple" (2001), §2.2: prepare and promise are
 * phase 1, accept and accepted phase 2.
 */
public sealed interface PaxosMessage extends LogMessage {

    @Override
    default boolean asksForVote() {
        return this instanceof Question;
    }

    /** What a proposer asks the voters; its ballot bears its name. */
    sealed interface Question extends PaxosMessage {
        /** The first slot that the proposer has not learned. */
        LogSlot slot();

        /** In which ballot it asks. */
        Ballot ballot();
    }

    /** What a voter answers a proposer. */
    sealed interface Answer extends PaxosMessage {
        /** That of the question. */
        LogSlot slot();

        /** That of the question. */
        Ballot ballot();
    }

    /** An answer that counts towards a majority. */
    sealed interface CountedAnswer extends Answer {
        /** That of the acceptor. */
        long incarnation();
    }

    /** Phase 1: promise to accept nothing in a lower ballot, in this slot and all after it. */
    record Prepare(Generation generation, LogSlot slot, Ballot ballot) implements Question {}

    /**
     * It is promised, and on disk.
     *
     * @param accepted what the acceptor has accepted in this slot, if anything
     */
    record Promise(
            Generation generation,
            LogSlot slot,
            Ballot ballot,
            long incarnation,
            @Nullable Vote accepted)
            implements CountedAnswer {}

    /** Phase 2: accept this entry. */
    record Accept(Generation generation, LogSlot slot, Ballot ballot, Entry entry)
            implements Question {}

    /** It is accepted, and on disk. */
    record Accepted(Generation generation, LogSlot slot, Ballot ballot, long incarnation)
            implements CountedAnswer {}

    /** Do you still hold to this ballot? Sent by who leads, every now and then. */
    record Confirm(Generation generation, LogSlot slot, Ballot ballot, long round)
            implements Question {}

    /**
     * The acceptor has promised nothing above this ballot.
     *
     * @param round that of the question
     */
    record Confirmed(
            Generation generation, LogSlot slot, Ballot ballot, long incarnation, long round)
            implements CountedAnswer {}

    /**
     * The ballot is too low.
     *
     * @param promised the one that stands in its way
     */
    record Refuse(Generation generation, LogSlot slot, Ballot ballot, Ballot promised)
            implements Answer {}

    /**
     * The voter may not vote: its acceptor is not the one that was admitted.
     *
     * @param incarnation the one to admit
     */
    record Unadmitted(Generation generation, LogSlot slot, Ballot ballot, long incarnation)
            implements Answer {}

    /** This entry was chosen in that slot. Sent once to all members. */
    record Chosen(Generation generation, LogSlot slot, Ballot ballot, Entry entry)
            implements PaxosMessage {}
}

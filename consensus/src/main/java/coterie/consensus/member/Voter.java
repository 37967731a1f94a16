package coterie.consensus.member;

import coterie.consensus.LogMessage;
import coterie.ring.NodeId;

/**
 * The protocol-specific part of a member: everything that differs between Paxos, Raft and ZAB. It
 * passes each decision to the {@link Learner}.
 */
public interface Voter {
    /** A factory that creates a member's voter from its durable state. */
    @FunctionalInterface
    interface Protocol {
        Voter open(Seat seat, DurableState found);
    }

    /** Time has passed. */
    void tick(Turn turn);

    /** Takes a message of its own protocol and generation. */
    void receive(NodeId from, LogMessage message, Turn turn);

    /** Goes on after each input, which may have changed the log or the proposals. */
    void resume(Turn turn);

    /** See {@link coterie.consensus.ReplicatedLog#confirm}. */
    void confirm(Turn turn);

    /** As far as it knows. */
    boolean isLeading();
}

package coterie.consensus.member;

import coterie.consensus.LogMessage;
import coterie.ring.NodeId;

/**
 * A member's part in deciding: all that differs between Paxos, Raft and ZAB. It hands each decision
 * to the {@link Learner}.
 */
public interface Voter {
    /** Makes the voter of a member, as it goes on from what its disk holds. */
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

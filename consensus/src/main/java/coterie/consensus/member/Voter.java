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
        Voter open(VoterContext seat, DurableState found);
    }

    /** Time has passed. */
    void tick(EffectsBuilder turn);

    /** Takes a message of its own protocol and generation. */
    void receive(NodeId from, LogMessage message, EffectsBuilder turn);

    /** Goes on after each input, which may have changed the log or the proposals. */
    void resume(EffectsBuilder turn);

    /** See {@link coterie.consensus.ReplicatedLog#confirm}. */
    void confirm(EffectsBuilder turn);

    /** As far as it knows. */
    boolean isLeading();
}

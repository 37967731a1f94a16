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
        Voter open(VoterContext context, DurableState storedState);
    }

    /** Time has passed. */
    void tick(EffectsBuilder effects);

    /** Takes a message of its own protocol and generation. */
    void receive(NodeId from, LogMessage message, EffectsBuilder effects);

    /** Goes on after each input, which may have changed the log or the proposals. */
    void afterInput(EffectsBuilder effects);

    /** See {@link coterie.consensus.ReplicatedLog#confirmLeadership}. */
    void confirmLeadership(EffectsBuilder effects);

    /** As far as it knows. */
    boolean isLeading();
}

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

    /** Runs the timeouts, retries and heartbeats that are due. */
    void tick(EffectsBuilder effects);

    /** Handles a message of this voter's protocol and generation. */
    void receive(NodeId from, LogMessage message, EffectsBuilder effects);

    /**
     * Called after each input, so that the voter can react to changes in the log or the pending
     * proposals.
     */
    void afterInput(EffectsBuilder effects);

    /** See {@link coterie.consensus.ReplicatedLog#confirmLeadership}. */
    void confirmLeadership(EffectsBuilder effects);

    /** Whether this node believes that it is the leader. */
    boolean isLeading();
}

package coterie.consensus;

import coterie.ring.NodeId;
import org.jspecify.annotations.Nullable;

/**
 * A node's interface to the log that the members replicate by consensus.
 *
 * <p>It is a pure state machine: it receives messages, the time and proposals, and returns the
 * {@link Effects} to persist and then send. During these calls it applies chosen commands to a
 * {@link StateMachine}. It is not thread-safe, and the caller must fix the order of one call's
 * effects before making the next call.
 */
public interface ReplicatedLog {

    /** How often it is to be told the time. */
    long tickIntervalNanos();

    /** Whether it waits for nothing but heartbeats, so that every fifth tick is enough. */
    boolean isIdle(long nowNanos);

    /** Time has passed. */
    Effects tick(long nowNanos);

    /** A message has come, from whom the transport vouches for. */
    Effects receive(NodeId from, LogMessage message, long nowNanos);

    /** A name for a proposal of this node, to be used at once. */
    ProposalId newProposalId();

    /**
     * Proposes, or has the leader propose. Exactly one {@link ProposalOutcome} will tell how it
     * ended.
     *
     * @param entry with an id of this node, {@link #newProposalId}
     * @param timeoutNanos how long to try; what is in progress then may yet be chosen
     */
    Effects propose(Entry entry, long timeoutNanos, long nowNanos);

    /**
     * Makes sure that a {@link LogNotification.LeadershipConfirmed} with a time of {@code nowNanos}
     * or later is told soon, as long as this node leads and reaches a majority.
     */
    Effects confirmLeadership(long nowNanos);

    /**
     * Asks the peer for what this node has missed: it is said to know more. A node that joins knows
     * nobody else to ask.
     */
    Effects catchUp(NodeId peer, long nowNanos);

    /**
     * The disk is older than what this node has done, so that it may have forgotten how it voted.
     * It goes on under a new incarnation, whose votes count once the log has admitted it.
     */
    Effects onRollbackDetected(long nowNanos);

    /**
     * All that was chosen so far, as far as this node has learned, for one who begins with that.
     *
     * @throws IllegalStateException where it has yet to hear of a log
     */
    Snapshot snapshot();

    /** The first slot that it has not learned. */
    LogSlot nextSlot();

    /** Those who vote in that slot. */
    Voters voters();

    /** Whether it is one of them, and its incarnation the one that counts. */
    boolean canVote();

    /** Who leads, as far as it knows; null if nobody was heard for long. */
    @Nullable NodeId leader(long nowNanos);

    /**
     * A member's incarnation, to make a voter of it; {@link Voters#UNKNOWN_INCARNATION} if this
     * node has not heard of it.
     */
    long incarnationOf(NodeId member);
}

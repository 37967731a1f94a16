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

    /** Returns the interval at which {@link #tick} must be called. */
    long tickIntervalNanos();

    /** Whether only heartbeats are due, in which case the caller may tick five times less often. */
    boolean isIdle(long nowNanos);

    /** Runs the timeouts, retries and heartbeats that are due. */
    Effects tick(long nowNanos);

    /** Ends the election timeout, so that a voter campaigns although the leader is alive. */
    void expireElectionTimeout(long nowNanos);

    /** Makes this node campaign only when its election timeout is overdue by this time. */
    void setCampaignDelay(long delayNanos);

    /** Handles a message. The transport must have verified the sender's identity. */
    Effects receive(NodeId from, LogMessage message, long nowNanos);

    /**
     * Creates an id for a local proposal. Use it immediately, because it expires as the log grows.
     */
    ProposalId newProposalId();

    /**
     * Proposes an entry, or forwards it to the leader. Exactly one {@link ProposalOutcome} reports
     * the result.
     *
     * @param entry an entry whose id comes from this node's {@link #newProposalId}
     * @param timeoutNanos how long to keep trying; an entry in flight at the timeout may still be
     *     chosen
     */
    Effects propose(Entry entry, long timeoutNanos, long nowNanos);

    /**
     * Requests a {@link LogNotification.LeadershipConfirmed} with a time of {@code nowNanos} or
     * later. It is delivered if this node is the leader and can reach a majority.
     */
    Effects confirmLeadership(long nowNanos);

    /**
     * Requests missing entries from a peer that is believed to have a longer log. A joining node
     * needs this call, because it knows no other members yet.
     */
    Effects catchUp(NodeId peer, long nowNanos);

    /**
     * Reports that this node's disk was rolled back to an older state, so it may have lost votes.
     * The node continues under a new incarnation, whose votes count once the log has admitted it.
     */
    Effects onRollbackDetected(long nowNanos);

    /**
     * Returns a snapshot of all entries that this node has learned, from which another node can
     * start.
     *
     * @throws IllegalStateException if this node has not received the log yet
     */
    Snapshot snapshot();

    /** Returns the first slot that this node has not learned. */
    LogSlot nextSlot();

    /** Returns the voters of {@link #nextSlot}. */
    Voters voters();

    /** Whether this node is a voter and its current incarnation has been admitted. */
    boolean canVote();

    /** Returns the presumed leader, or null if there is no recent evidence of one. */
    @Nullable NodeId leader(long nowNanos);

    /**
     * Returns a member's incarnation, which is needed to make it a voter, or {@link
     * Voters#UNKNOWN_INCARNATION}.
     */
    long incarnationOf(NodeId member);

    /**
     * Discards the incarnation that the member has reported, since it may return with another disk.
     */
    void onDisconnected(NodeId member);
}

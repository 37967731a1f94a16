package coterie.consensus.paxos;

import coterie.consensus.Voters;
import coterie.ring.NodeId;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The heartbeat rounds in which a leader confirms its leadership, by asking the voters whether they
 * have promised a higher ballot. If a majority has not, nothing was chosen in a higher ballot
 * before the round began, because that also requires promises from a majority.
 *
 * <p>A round that is requested while another is in progress starts when that one ends. Any number
 * of concurrent requests therefore costs two rounds.
 */
final class LeadershipCheck {

    private final RandomGenerator random;
    private long round;
    private long roundStartNanos;
    private @Nullable Majority confirmations;
    private boolean nextRoundRequested;
    private long confirmedAtNanos;

    /**
     * @param nowNanos the start of the prepare phase in which a majority promised the ballot
     */
    LeadershipCheck(RandomGenerator random, long nowNanos) {
        this.random = random;
        this.confirmedAtNanos = nowNanos;
        this.roundStartNanos = nowNanos;
    }

    /** Returns the latest time at which a majority is known to have promised no higher ballot. */
    long confirmedAtNanos() {
        return confirmedAtNanos;
    }

    long roundStartNanos() {
        return roundStartNanos;
    }

    /**
     * Returns true if a round can start now. Otherwise records that another round must follow the
     * current one.
     */
    boolean requestRound() {
        nextRoundRequested = confirmations != null;
        return !nextRoundRequested;
    }

    /** Starts a round. Any round in progress is abandoned, and replies to it are ignored. */
    void startRound(Voters voters, long nowNanos) {
        // The id is random, so that a reply sent before this node
        // restarted cannot match the new round.
        round = random.nextLong();
        roundStartNanos = nowNanos;
        confirmations = new Majority(voters);
        nextRoundRequested = false;
    }

    /** Returns the id of the current or most recent round. */
    long round() {
        return round;
    }

    boolean isNextRoundRequested() {
        return nextRoundRequested;
    }

    /**
     * Counts a voter's confirmation.
     *
     * @return whether it completed the round, which advances {@link #confirmedAtNanos} to the
     *     round's start
     */
    boolean recordConfirmation(NodeId node, long incarnation, long replyRound) {
        if (confirmations == null || replyRound != round) {
            return false;
        }
        confirmations.add(node, incarnation);
        if (!confirmations.isReached()) {
            return false;
        }
        confirmations = null;
        confirmedAtNanos = roundStartNanos;
        return true;
    }
}

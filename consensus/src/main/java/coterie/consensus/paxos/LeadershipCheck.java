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
     * @param nowNanos when a majority promised the ballot
     */
    LeadershipCheck(RandomGenerator random, long nowNanos) {
        this.random = random;
        this.confirmedAtNanos = nowNanos;
        this.roundStartNanos = nowNanos;
    }

    /** Since when a majority has surely held to the ballot. */
    long confirmedAtNanos() {
        return confirmedAtNanos;
    }

    /** When the last round began. */
    long roundStartNanos() {
        return roundStartNanos;
    }

    /** Whether a round may begin now. If not, one is wanted as soon as the present one ends. */
    boolean requestRound() {
        nextRoundRequested = confirmations != null;
        return !nextRoundRequested;
    }

    /** Begins a round, and gives up one in progress: an answer to it counts no more. */
    void startRound(Voters voters, long nowNanos) {
        // Random, so that an answer to an earlier life of this node does not pass for one to this.
        round = random.nextLong();
        roundStartNanos = nowNanos;
        confirmations = new Majority(voters);
        nextRoundRequested = false;
    }

    /** The round in progress, or the last one. */
    long round() {
        return round;
    }

    /** Whether a further round was asked for while this one was in progress. */
    boolean isNextRoundRequested() {
        return nextRoundRequested;
    }

    /**
     * A voter confirms.
     *
     * @return whether the round has ended by that, so that {@link #confirmedAtNanos} is its
     *     beginning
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

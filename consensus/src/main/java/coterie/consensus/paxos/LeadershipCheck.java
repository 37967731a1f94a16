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
    private long beganNanos;
    private @Nullable Majority confirmed;
    private boolean wanted;
    private long sinceNanos;

    /**
     * @param nowNanos when a majority promised the ballot
     */
    LeadershipCheck(RandomGenerator random, long nowNanos) {
        this.random = random;
        this.sinceNanos = nowNanos;
        this.beganNanos = nowNanos;
    }

    /** Since when a majority has surely held to the ballot. */
    long sinceNanos() {
        return sinceNanos;
    }

    /** When the last round began. */
    long beganNanos() {
        return beganNanos;
    }

    /** Whether a round may begin now. If not, one is wanted as soon as the present one ends. */
    boolean mayBegin() {
        wanted = confirmed != null;
        return !wanted;
    }

    /** Begins a round, and gives up one in progress: an answer to it counts no more. */
    void begin(Voters voters, long nowNanos) {
        // Random, so that an answer to an earlier life of this node does not pass for one to this.
        round = random.nextLong();
        beganNanos = nowNanos;
        confirmed = new Majority(voters);
        wanted = false;
    }

    /** The round in progress, or the last one. */
    long round() {
        return round;
    }

    /** Whether a further round was asked for while this one was in progress. */
    boolean isWanted() {
        return wanted;
    }

    /**
     * A voter confirms.
     *
     * @return whether the round has ended by that, so that {@link #sinceNanos} is its beginning
     */
    boolean add(NodeId node, long incarnation, long answeredRound) {
        if (confirmed == null || answeredRound != round) {
            return false;
        }
        confirmed.add(node, incarnation);
        if (!confirmed.isReached()) {
            return false;
        }
        confirmed = null;
        sinceNanos = beganNanos;
        return true;
    }
}

package coterie.consensus.member;

import coterie.ring.NodeId;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the presumed leader, and decides when this node should campaign.
 *
 * <p>Safety does not depend on it. Two leaders at once are harmless, but make little progress while
 * they preempt each other. A failed candidate therefore backs off for a random time that grows with
 * each failure, until one runs undisturbed for long enough ("Paxos Made Simple", §2.4).
 */
public final class ElectionTimer {

    private final LogSettings settings;
    private final RandomGenerator random;
    private @Nullable NodeId leader;
    private long lastLeaderContactNanos;
    private long electionDueNanos;
    private int failures;

    ElectionTimer(LogSettings settings, RandomGenerator random, long nowNanos) {
        this.settings = settings;
        this.random = random;
        this.lastLeaderContactNanos = nowNanos;
        long heartbeatWaitNanos = 2 * settings.heartbeatNanos();
        this.electionDueNanos =
                nowNanos + heartbeatWaitNanos + random.nextLong(settings.electionTimeoutNanos());
    }

    /** A leader spoke, in a ballot that was not rejected. */
    public void onLeaderMessage(NodeId node, long nowNanos) {
        leader = node;
        lastLeaderContactNanos = nowNanos;
        failures = 0;
        postpone(nowNanos);
    }

    /**
     * Somebody says that the node leads. That counts where nothing is known; and a voter's word,
     * which hears the leader all the time, where it is the leader itself or this node has heard
     * none for long.
     */
    void onLeaderReported(NodeId node, NodeId reporter, boolean isReporterVoter, long nowNanos) {
        boolean isLeaderSilent = nowNanos - lastLeaderContactNanos >= settings.pollNanos();
        if (leader(nowNanos) == null
                || (isReporterVoter && (node.equals(reporter) || isLeaderSilent))) {
            leader = node;
            lastLeaderContactNanos = nowNanos;
        }
    }

    /** Somebody may be about to lead. */
    public void postpone(long nowNanos) {
        electionDueNanos =
                nowNanos
                        + settings.electionTimeoutNanos()
                        + random.nextLong(settings.electionTimeoutNanos());
    }

    /** This node tried to lead, or led, and has lost. */
    public void backOff(long nowNanos) {
        leader = null;
        int doublings = Math.min(failures++, LogSettings.MAX_BACKOFF_DOUBLINGS);
        electionDueNanos = nowNanos + 1 + random.nextLong(settings.backoffNanos() << doublings);
    }

    /** Somebody else has won: this node waits to hear from it. */
    public void onPreempted(long nowNanos) {
        leader = null;
        postpone(nowNanos);
    }

    /** Whether nobody has led for so long that this node may try. */
    public boolean isDue(long nowNanos) {
        return nowNanos - electionDueNanos >= 0;
    }

    /** How often it has failed since it last heard of a leader. */
    int failures() {
        return failures;
    }

    /** When a leader was last heard, or this node started. */
    long lastLeaderContactNanos() {
        return lastLeaderContactNanos;
    }

    /** Who leads, or null if nobody was heard for longer than anybody may be silent. */
    public @Nullable NodeId leader(long nowNanos) {
        long staleAfterNanos =
                Math.max(2 * settings.electionTimeoutNanos(), 3 * settings.pollNanos());
        return nowNanos - lastLeaderContactNanos < staleAfterNanos ? leader : null;
    }
}

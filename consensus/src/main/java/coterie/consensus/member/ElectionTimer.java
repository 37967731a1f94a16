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
    private long heardNanos;
    private long dueNanos;
    private int failures;

    ElectionTimer(LogSettings settings, RandomGenerator random, long nowNanos) {
        this.settings = settings;
        this.random = random;
        this.heardNanos = nowNanos;
        long untilHeard = 2 * settings.heartbeatNanos();
        this.dueNanos = nowNanos + untilHeard + random.nextLong(settings.silenceNanos());
    }

    /** A leader spoke, in a ballot that was not rejected. */
    public void heard(NodeId node, long nowNanos) {
        leader = node;
        heardNanos = nowNanos;
        failures = 0;
        postpone(nowNanos);
    }

    /**
     * Somebody says that the node leads. That counts where nothing is known; and a voter's word,
     * which hears the leader all the time, where it is the leader itself or this node has heard
     * none for long.
     */
    void hinted(NodeId node, NodeId by, boolean isVoter, long nowNanos) {
        boolean isQuiet = nowNanos - heardNanos >= settings.pollNanos();
        if (leader(nowNanos) == null || (isVoter && (node.equals(by) || isQuiet))) {
            leader = node;
            heardNanos = nowNanos;
        }
    }

    /** Somebody may be about to lead. */
    public void postpone(long nowNanos) {
        dueNanos = nowNanos + settings.silenceNanos() + random.nextLong(settings.silenceNanos());
    }

    /** This node tried to lead, or led, and has lost. */
    public void failed(long nowNanos) {
        leader = null;
        int doublings = Math.min(failures++, LogSettings.MAX_BACKOFF_DOUBLINGS);
        dueNanos = nowNanos + 1 + random.nextLong(settings.backoffNanos() << doublings);
    }

    /** Somebody else has won: this node waits to hear from it. */
    public void lost(long nowNanos) {
        leader = null;
        postpone(nowNanos);
    }

    /** Whether nobody has led for so long that this node may try. */
    public boolean isDue(long nowNanos) {
        return nowNanos - dueNanos >= 0;
    }

    /** How often it has failed since it last heard of a leader. */
    int failures() {
        return failures;
    }

    /** When a leader was last heard, or this node started. */
    long heardNanos() {
        return heardNanos;
    }

    /** Who leads, or null if nobody was heard for longer than anybody may be silent. */
    public @Nullable NodeId leader(long nowNanos) {
        long stale = Math.max(2 * settings.silenceNanos(), 3 * settings.pollNanos());
        return nowNanos - heardNanos < stale ? leader : null;
    }
}

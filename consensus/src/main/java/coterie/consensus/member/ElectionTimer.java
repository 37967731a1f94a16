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
    private @Nullable NodeId heardLeader;
    private long heardNanos;
    private boolean isTakingOver;
    private long electionDueNanos;
    private long delayNanos;
    private int failures;

    ElectionTimer(LogSettings settings, RandomGenerator random, long nowNanos) {
        this.settings = settings;
        this.random = random;
        this.lastLeaderContactNanos = nowNanos;
        long heartbeatWaitNanos = 2 * settings.heartbeatNanos();
        this.electionDueNanos =
                nowNanos + heartbeatWaitNanos + random.nextLong(settings.electionTimeoutNanos());
    }

    /** Records a message from a leader whose ballot was not rejected. */
    public void onLeaderMessage(NodeId node, long nowNanos) {
        leader = node;
        lastLeaderContactNanos = nowNanos;
        heardLeader = node;
        heardNanos = nowNanos;
        failures = 0;
        postpone(nowNanos);
    }

    /**
     * Handles a peer's report that {@code node} is the leader. Any report is accepted if no leader
     * is known. Voters receive the leader's heartbeats, so a voter's report is also accepted if it
     * names the voter itself, or if this node has had no recent leader contact. The presumed leader
     * is believed too, because its own claim may have been outdated.
     */
    void onLeaderReported(NodeId node, NodeId reporter, boolean isReporterVoter, long nowNanos) {
        boolean isLeaderSilent = nowNanos - lastLeaderContactNanos >= settings.pollNanos();
        if (leader(nowNanos) == null
                || reporter.equals(leader)
                || (isReporterVoter && (node.equals(reporter) || isLeaderSilent))) {
            leader = node;
            lastLeaderContactNanos = nowNanos;
        }
    }

    /** Restarts the election timeout, to give another leader or candidate time. */
    public void postpone(long nowNanos) {
        isTakingOver = false;
        electionDueNanos =
                nowNanos
                        + settings.electionTimeoutNanos()
                        + random.nextLong(settings.electionTimeoutNanos());
    }

    /**
     * Schedules a retry with exponential backoff, after this node lost an election or its
     * leadership, or the leader has left the voters.
     */
    public void backOff(long nowNanos) {
        isTakingOver = false;
        heardLeader = null;
        leader = null;
        int doublings = Math.min(failures++, LogSettings.MAX_BACKOFF_DOUBLINGS);
        electionDueNanos = nowNanos + 1 + random.nextLong(settings.backoffNanos() << doublings);
    }

    /**
     * Another node has taken over, so this node waits a full election timeout for its first
     * message.
     */
    public void onPreempted(long nowNanos) {
        heardLeader = null;
        leader = null;
        postpone(nowNanos);
    }

    /** Ends the current timeout, in order to take over from a leader that is alive. */
    void expire(long nowNanos) {
        electionDueNanos = nowNanos;
        isTakingOver = true;
    }

    /** Whether the timeout was ended by {@link #expire}, rather than by the leader's silence. */
    public boolean isTakingOver() {
        return isTakingOver;
    }

    /** The leader whose own message has arrived within the election timeout, or null. */
    public @Nullable NodeId heardLeader(long nowNanos) {
        return nowNanos - heardNanos < settings.electionTimeoutNanos() ? heardLeader : null;
    }

    /** Makes this node wait that much longer than each timeout or backoff. */
    void setDelay(long nanos) {
        delayNanos = nanos;
    }

    /** Whether the timeout has expired, so that this node may campaign. */
    public boolean isDue(long nowNanos) {
        return nowNanos - electionDueNanos >= delayNanos;
    }

    /** Returns the time of the last leader contact, or this node's start time if there was none. */
    long lastLeaderContactNanos() {
        return lastLeaderContactNanos;
    }

    /** Returns the presumed leader, or null if there is none or the last contact is too old. */
    public @Nullable NodeId leader(long nowNanos) {
        long staleAfterNanos =
                Math.max(2 * settings.electionTimeoutNanos(), 3 * settings.pollNanos());
        return nowNanos - lastLeaderContactNanos < staleAfterNanos ? leader : null;
    }
}

package coterie.replication.rollback;

import coterie.replication.membership.metadata.MemberDirectories.Registration;
import coterie.ring.NodeId;
import org.jspecify.annotations.Nullable;

/**
 * Decides from the members' replies whether a data directory that comes back from the past may
 * serve again.
 *
 * <p>Every replica keeps a tombstone for {@code tombstones.min-age} before any purges it. So a
 * directory has all tombstones that concern it, unless a member has purged one that was stored
 * after the directory was last current. An ordinary restart needs no such check, because no purge
 * goes ahead without a replica that is down.
 */
final class ReturnCheck {

    private final RunHistory history;
    private final boolean isReadmitted;
    private boolean isFromThePast;
    private boolean hasYoungerDirectory;
    private @Nullable Refusal outdated;

    /**
     * @param history what the directory recorded before this run
     * @param isReadmitted whether an operator lets the directory displace a younger one
     */
    ReturnCheck(RunHistory history, boolean isReadmitted) {
        this.history = history;
        this.isReadmitted = isReadmitted;
        this.isFromThePast = isReadmitted && applies();
    }

    /** A new directory has no past. */
    boolean applies() {
        return history.currentAtMillis() > 0;
    }

    /**
     * @param isLate whether the node already serves. A member with a new disk assumes that it has
     *     just purged, so a late reply counts only if the member also remembers the lost progress
     */
    void onReply(NodeId member, ProcessRun witnessed, long purgedUpToMillis, boolean isLate) {
        // Less than a checkpoint, such as the end of a commit log, is too brief for a purge.
        boolean showsThePast = applies() && !history.isConsistentWith(witnessed.withPosition(0));
        isFromThePast |= showsThePast;
        hasYoungerDirectory |= showsThePast && history.beganBefore(witnessed);
        if (applies()
                && purgedUpToMillis >= history.currentAtMillis()
                && (showsThePast || !isLate)) {
            outdated = new Refusal.Outdated(history.currentAtMillis(), member);
        }
    }

    /** Whether one more reply could lead to a refusal, although its sender knows only half. */
    boolean isInDoubt() {
        return isFromThePast || outdated != null;
    }

    /**
     * Returns null if the directory may serve, as far as the replies show.
     *
     * @param other the directory that the metadata names as this member's, if that is another one
     */
    @Nullable Refusal refusal(@Nullable Registration other) {
        if (isFromThePast && outdated != null) {
            return outdated;
        }
        if (other == null || isReadmitted || !applies()) {
            return null;
        }
        // A directory can be registered before any member has stored its run.
        return hasYoungerDirectory || history.beganBefore(other.sinceMillis())
                ? new Refusal.Replaced()
                : null;
    }
}

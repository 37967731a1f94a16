package coterie.replication.rollback;

import coterie.cluster.metadata.MemberDirectories.Registration;
import coterie.ring.NodeId;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a starting node's data directory may serve. The {@link #verdict} is a pure
 * function of what the directory recorded, what the members replied, and how long that took.
 *
 * <p>A directory is <em>rolled back</em> if a member remembers progress that it lacks. Repair can
 * supply the missing writes, unless the directory is rolled back <em>past a purge</em>: a tombstone
 * was stored after the directory was last current, and has since been purged. The directory could
 * then bring the deleted value back, so it is refused. That never happens after an ordinary
 * restart, because purges wait for a node that is down.
 *
 * @param history what the directory recorded before this run
 * @param currentAtMillis when it was last current, given the hints that it holds; 0 if it is new
 * @param isCopy whether its files were copied. Any one member may then be the only witness of a
 *     rollback, so all must reply
 * @param isReadmitted whether an operator lets it displace a younger directory
 * @param isAccepted whether an operator lets it serve even if it was rolled back past a purge
 */
record ReturnCheck(
        RunHistory history,
        long currentAtMillis,
        boolean isCopy,
        boolean isReadmitted,
        boolean isAccepted) {

    /** How long to wait for replies, so that a node can restart while another is down. */
    static final long TIMEOUT_NANOS = 5_000_000_000L;

    /** The shorter timeout that applies if all members that have not replied are disconnected. */
    static final long DISCONNECTED_TIMEOUT_NANOS = 1_000_000_000L;

    /**
     * A member's first reply.
     *
     * @param witnessed the latest run of this node that the member has recorded
     * @param watermarkMillis its {@link PurgeWatermark}
     * @param guessedMillis the estimate that releases before 0.9.0 kept instead of a watermark,
     *     which does not prove that anything was purged
     * @param isLate whether the reply arrived after all members had replied, which means that its
     *     sender has joined the cluster during this run
     */
    record Reply(
            NodeId member,
            ProcessRun witnessed,
            long watermarkMillis,
            long guessedMillis,
            boolean isLate) {}

    /**
     * @param others all members but this node
     * @param removed those that are being removed as dead, and will never reply
     * @param otherDirectory the directory that the metadata names as this member's, if it is not
     *     this one
     */
    record Members(
            List<NodeId> others,
            Set<NodeId> removed,
            Set<NodeId> disconnected,
            @Nullable Registration otherDirectory) {}

    /**
     * @param isTrusted whether a copied directory is trusted, for example at an operator's request,
     *     and so no longer waits for all members
     * @param isLossRecorded whether the shards have durably recorded a rollback
     * @param hasServed whether an earlier verdict was to serve, which only new evidence revokes
     */
    record Progress(
            long elapsedNanos, boolean isTrusted, boolean isLossRecorded, boolean hasServed) {}

    /**
     * What a returning directory may do. It begins in {@link #CHECKING}, and each reply or timeout
     * can move it:
     *
     * <pre>
     * CHECKING, QUARANTINED  to any state
     * REPAIRING*             to any state; once the loss is recorded, never back
     * UNCONFIRMED            to CURRENT on the first reply
     * UNCONFIRMED, CURRENT   to REPAIRING or REFUSED, if a late reply proves a rollback
     * REFUSED                to none: the process exits
     * </pre>
     */
    enum State {
        /** It waits for replies. It does not count for strict reads, and does not vote. */
        CHECKING,

        /**
         * Like {@link #CHECKING}, but it may be rolled back past a purge, so it shares no records
         * with any member.
         */
        QUARANTINED,

        /** It was rolled back, and its shards must record that, so that they are repaired. */
        REPAIRING,

        /**
         * Like {@link #REPAIRING}, but it shares no records, because a member that has not replied
         * may yet prove that it was rolled back past a purge.
         */
        REPAIRING_IN_QUARANTINE,

        /** It serves because the wait has ended, but no member has confirmed that it is current. */
        UNCONFIRMED,

        /** It serves, and records that it is current. */
        CURRENT,

        REFUSED;

        boolean isQuarantined() {
            return this == QUARANTINED || this == REPAIRING_IN_QUARANTINE || this == REFUSED;
        }
    }

    /**
     * @param refusal the cause of {@link State#REFUSED}
     * @param awaited the members that must still reply before a copied or previously refused
     *     directory may serve
     * @param risk why a directory that is not refused may still bring deleted keys back
     */
    record Verdict(State state, @Nullable Refusal refusal, List<NodeId> awaited, Risk risk) {}

    enum Risk {
        NONE,
        /** The directory was rolled back past a purge, and an operator has accepted that. */
        ACCEPTED,
        /**
         * The directory was rolled back, and a release before 0.9.0 may have purged tombstones that
         * it lacks. Those releases kept no evidence of their purges.
         */
        UNKNOWN
    }

    /**
     * Whether the directory has been current before. A new directory has not, and holds no values
     * that it could bring back.
     */
    boolean hasPast() {
        return currentAtMillis > 0;
    }

    boolean awaitsAllMembers() {
        return isCopy || isStillRefused();
    }

    /**
     * Whether an earlier start was refused, and no operator has overruled that. The node then waits
     * for all members. Otherwise it would pass the check whenever the members that know of the
     * purge are down.
     */
    boolean isStillRefused() {
        return hasPast() && history.purges().wasRefused() && !isAccepted;
    }

    Verdict verdict(Collection<Reply> replies, Members members, Progress progress) {
        boolean mayBeRolledBack = mayBeRolledBack(replies);
        Refusal.MissedPurge purge = laterPurge(replies);
        Refusal refusal = null;
        if (isReplaced(replies, members.otherDirectory)) {
            refusal = new Refusal.Replaced();
        } else if (isStillRefused() && isAlone(replies, progress)) {
            refusal = new Refusal.Unchecked(history.copyId(), isReadmitted);
        } else if (mayBeRolledBack && !isAccepted) {
            refusal = purge;
        }
        if (refusal != null) {
            return new Verdict(State.REFUSED, refusal, List.of(), Risk.NONE);
        }

        Set<NodeId> replied = replies.stream().map(Reply::member).collect(Collectors.toSet());
        List<NodeId> pending =
                members.others.stream().filter(member -> !replied.contains(member)).toList();
        boolean isRolledBack = !lostRuns(replies).isEmpty();
        // A copied directory stops waiting once one reply proves a rollback. A directory that was
        // refused before keeps waiting, because any silent member may know of the purge.
        boolean awaitsAll =
                awaitsAllMembers()
                        && !progress.isTrusted
                        && !progress.hasServed
                        && !members.removed.containsAll(pending)
                        && (!isRolledBack || isStillRefused());
        // One member may know of the rollback, and only another one of the purge. A copied
        // directory that has heard of a purge after it was last current therefore shares no records
        // until every possible witness has replied.
        boolean mayHaveMissedPurge =
                !progress.hasServed && !isAccepted && (mayBeRolledBack || purge != null);
        boolean isQuarantined =
                (mayHaveMissedPurge && progress.elapsedNanos < TIMEOUT_NANOS)
                        || (awaitsAll
                                && (isStillRefused() || (mayHaveMissedPurge && purge != null)));
        State state;
        if (isRolledBack && !progress.isLossRecorded && !awaitsAll) {
            state = isQuarantined ? State.REPAIRING_IN_QUARANTINE : State.REPAIRING;
        } else if (progress.hasServed || (!awaitsAll && hasWaited(pending, members, progress))) {
            state =
                    replies.isEmpty() && !members.others.isEmpty()
                            ? State.UNCONFIRMED
                            : State.CURRENT;
        } else {
            state = isQuarantined ? State.QUARANTINED : State.CHECKING;
        }
        return new Verdict(
                state,
                null,
                awaitsAll ? pending : List.of(),
                mayBeRolledBack ? risk(purge, replies) : Risk.NONE);
    }

    /** The runs in which members saw more progress than the directory has. */
    List<ProcessRun> lostRuns(Collection<Reply> replies) {
        return replies.stream()
                .map(Reply::witnessed)
                .filter(run -> !history.isConsistentWith(run))
                .toList();
    }

    private static boolean isAlone(Collection<Reply> replies, Progress progress) {
        return replies.isEmpty() && !progress.hasServed && progress.elapsedNanos >= TIMEOUT_NANOS;
    }

    private static boolean hasWaited(List<NodeId> pending, Members members, Progress progress) {
        return pending.isEmpty()
                || progress.elapsedNanos >= TIMEOUT_NANOS
                || (progress.elapsedNanos >= DISCONNECTED_TIMEOUT_NANOS
                        && members.disconnected.containsAll(pending));
    }

    private boolean mayBeRolledBack(Collection<Reply> replies) {
        return hasPast()
                && (isReadmitted
                        || history.purges().wasRefused()
                        || replies.stream().anyMatch(this::showsRollback));
    }

    /**
     * Ignores the log position. A directory that lacks only the writes since its last checkpoint is
     * seconds old, so it cannot have missed a purged tombstone.
     */
    private boolean showsRollback(Reply reply) {
        return !history.isConsistentWith(reply.witnessed.withPosition(0));
    }

    /**
     * Returns the refusal for the latest purged tombstone that the directory may lack, or null. A
     * member that has joined during this run also reports purges in which this run took part, so
     * its watermark counts only if its reply shows a rollback as well.
     */
    private Refusal.@Nullable MissedPurge laterPurge(Collection<Reply> replies) {
        return replies.stream()
                .filter(reply -> hasPast() && reply.watermarkMillis >= currentAtMillis)
                .filter(reply -> !reply.isLate || showsRollback(reply))
                .max(Comparator.comparingLong(Reply::watermarkMillis).thenComparing(Reply::member))
                .map(reply ->
                        new Refusal.MissedPurge(
                                history.copyId(),
                                currentAtMillis,
                                reply.watermarkMillis,
                                reply.member,
                                isReadmitted))
                .orElse(null);
    }

    private Risk risk(Refusal.@Nullable MissedPurge purge, Collection<Reply> replies) {
        if (purge != null || (isAccepted && history.purges().wasRefused())) {
            return Risk.ACCEPTED;
        }
        return replies.stream().anyMatch(r -> !r.isLate && r.guessedMillis >= currentAtMillis)
                ? Risk.UNKNOWN
                : Risk.NONE;
    }

    /**
     * Whether a younger directory has taken over as this member's: the metadata registers another
     * directory, and that registration or a run of some other directory is ordered after this
     * directory's first run. The registration counts because it can exist before any member has
     * stored a run of the successor. The runs of the registered directory do not count, because it
     * may be the predecessor. A new directory orders itself after the registration and the runs
     * that it hears of, but may never have heard of its predecessor's last runs.
     */
    private boolean isReplaced(Collection<Reply> replies, @Nullable Registration other) {
        return other != null
                && hasPast()
                && !isReadmitted
                && (history.beganBefore(other.sinceMillis())
                        || replies.stream()
                                .filter(this::showsRollback)
                                .map(Reply::witnessed)
                                .anyMatch(run ->
                                        !run.belongsTo(other.current())
                                                && history.beganBefore(run)));
    }
}

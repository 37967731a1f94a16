package coterie.replication.purge;

import coterie.replication.repair.RepairSession;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Proves up to which commit of this shard a partition's tombstones can be purged. A tombstone can
 * be purged when the values that it superseded exist nowhere, and nothing in flight can restore
 * them.
 *
 * <p>Three conditions must be met in order. They depend on no clock but this process's own:
 *
 * <ol>
 *   <li>Anti-entropy repair has verified the partition with every other replica, at or after the
 *       commit that stored the tombstone. From then on no replica holds a superseded value. An
 *       earlier request may still carry one and leave it in a hint. Requests last at most a minute,
 *       so that cannot happen after the <em>grace period</em>.
 *   <li>Every member, queried after that, has reported that it has no hint from before the end of
 *       the grace period. So no hint contains a superseded value.
 *   <li>A second grace period has passed. A hint sent just before the query, or a reply to a read,
 *       is no longer in flight.
 * </ol>
 *
 * <p>A proof for a commit stays valid as long as the ring is unchanged. See {@code
 * docs/internals/repair.md}.
 */
final class PurgeProof {

    private final long graceNanos;
    private @Nullable Long provenCommit;
    private @Nullable Candidate candidate;
    private @Nullable Long hintsClearedAtNanos;

    /** The commit to prove, and the start time of the newest repair session that verified it. */
    private record Candidate(long commit, long startedAtNanos) {}

    /**
     * @param graceNanos longer than any request can last
     */
    PurgeProof(long graceNanos) {
        this.graceNanos = graceNanos;
    }

    /**
     * Advances the proof if its next condition is met.
     *
     * @param sessions the last verifying session with each other replica, or null for a replica
     *     without one
     * @param oldestHintCreatedNanos no member holds a hint created before this time; null until all
     *     members have reported
     * @return whether the proof completed, in which case the next call starts a new one
     */
    boolean advance(
            long nowNanos,
            List<RepairSession.@Nullable Result> sessions,
            @Nullable Long oldestHintCreatedNanos) {
        if (candidate == null) {
            candidate = candidate(sessions, nowNanos);
        }
        if (candidate == null) {
            return false;
        }
        if (hintsClearedAtNanos == null) {
            boolean hintsAreGone =
                    oldestHintCreatedNanos != null
                            && oldestHintCreatedNanos - candidate.startedAtNanos() > graceNanos;
            hintsClearedAtNanos = hintsAreGone ? (Long) nowNanos : null;
        } else if (nowNanos - hintsClearedAtNanos > graceNanos) {
            provenCommit = candidate.commit();
            candidate = null;
            hintsClearedAtNanos = null;
            return true;
        }
        return false;
    }

    private static @Nullable Candidate candidate(
            List<RepairSession.@Nullable Result> sessions, long nowNanos) {
        long commit = Long.MAX_VALUE;
        long newestSessionAgeNanos = Long.MAX_VALUE;
        for (RepairSession.Result session : sessions) {
            if (session == null) {
                return null;
            }
            commit = Math.min(commit, session.verifiedCommit());
            newestSessionAgeNanos =
                    Math.min(newestSessionAgeNanos, nowNanos - session.startedAtNanos());
        }
        return new Candidate(commit, nowNanos - (sessions.isEmpty() ? 0 : newestSessionAgeNanos));
    }

    /** Whether a tombstone can be purged if this commit last changed it. */
    boolean covers(long commit) {
        return provenCommit != null && commit <= provenCommit;
    }
}

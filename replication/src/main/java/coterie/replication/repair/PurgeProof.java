package coterie.replication.repair;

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
    private @Nullable Long hintsGoneNanos;

    /** The commit to prove, and when the comparison with the last replica began. */
    private record Candidate(long commit, long askedAtNanos) {}

    /**
     * @param graceNanos longer than any request lives
     */
    PurgeProof(long graceNanos) {
        this.graceNanos = graceNanos;
    }

    /**
     * Takes one step, if there is one to take.
     *
     * @param exchanges the last one that verified the partition with each other replica; null for
     *     one with which there was none
     * @param noHintBeforeNanos the time before which no hint of any member was first written, null
     *     as long as some member has not said so
     * @return whether it came to its end, and begins again
     */
    boolean step(
            long nowNanos,
            List<RepairSession.@Nullable Result> exchanges,
            @Nullable Long noHintBeforeNanos) {
        if (candidate == null) {
            candidate = candidate(exchanges, nowNanos);
        }
        if (candidate == null) {
            return false;
        }
        if (hintsGoneNanos == null) {
            boolean hintsAreGone =
                    noHintBeforeNanos != null
                            && noHintBeforeNanos - candidate.askedAtNanos() > graceNanos;
            hintsGoneNanos = hintsAreGone ? (Long) nowNanos : null;
        } else if (nowNanos - hintsGoneNanos > graceNanos) {
            provenCommit = candidate.commit();
            candidate = null;
            hintsGoneNanos = null;
            return true;
        }
        return false;
    }

    private static @Nullable Candidate candidate(
            List<RepairSession.@Nullable Result> exchanges, long nowNanos) {
        long commit = Long.MAX_VALUE;
        long sinceNanos = Long.MAX_VALUE;
        for (RepairSession.Result exchange : exchanges) {
            if (exchange == null) {
                return null;
            }
            commit = Math.min(commit, exchange.commit());
            sinceNanos = Math.min(sinceNanos, nowNanos - exchange.askedAtNanos());
        }
        return new Candidate(commit, nowNanos - (exchanges.isEmpty() ? 0 : sinceNanos));
    }

    /** Whether a tombstone may go that was stored, as it is now, by the commit of this number. */
    boolean covers(long commit) {
        return provenCommit != null && commit <= provenCommit;
    }
}

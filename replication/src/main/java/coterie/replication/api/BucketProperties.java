package coterie.replication.api;

import coterie.storage.StoredRecord;
import java.util.Set;
import java.util.function.Function;

/**
 * A bucket's settings, which apply unless a request overrides them.
 *
 * @param n the number of replicas of a key, 1 to 9, capped at the number of members
 * @param r the replies that a read needs
 * @param w the acknowledgements that a write needs
 * @param kind whether fallbacks may replace primaries
 * @param conflict how concurrent values are resolved
 * @param earlierN the bucket's previous values of n, under which existing values may have been
 *     written
 * @param ttlMillis the default time to live, or 0 for none; it applies to strong keys too
 * @param changesMillis the change feed's retention, which is how far a consumer may fall behind, or
 *     0 for no feed
 * @param feedId changes whenever all cursors become invalid; 0 for no feed
 * @param oldestCursorMillis the cluster time before which cursors had expired when the retention
 *     was last raised, or 0. Those cursors stay expired, because tombstones that they have not
 *     reached may have been purged
 * @param overwrite whether a write without a context replaces what a read would return
 * @param emptinessCheckId identifies the check that may clear {@code earlierN}, or 0. A change of n
 *     cancels the check
 */
public record BucketProperties(
        int n,
        ReplicaCount r,
        ReplicaCount w,
        Quorum.Kind kind,
        Conflict conflict,
        ReplicationFactors earlierN,
        long ttlMillis,
        long changesMillis,
        long feedId,
        long oldestCursorMillis,
        boolean overwrite,
        long emptinessCheckId) {
    /** The shortest time to live. */
    public static final long MIN_TTL_MILLIS = 1_000;

    /** The longest time to live: 36,500 days. */
    public static final long MAX_TTL_MILLIS = 36_500 * 86_400_000L;

    /** The longest retention of a change feed: 90 days. */
    public static final long MAX_CHANGES_MILLIS = 90 * 86_400_000L;

    /** How concurrent values are resolved. The ordinals are stored: append only. */
    public enum Conflict {
        /** All concurrent values are kept until a client resolves the conflict. */
        SIBLINGS,
        /** A read returns the value with the latest timestamp, as assigned by its coordinator. */
        LAST_WRITE_WINS
    }

    /** The properties that a client can set. The ordinals are stored: append only. */
    public enum Name {
        N,
        R,
        W,
        QUORUM,
        CONFLICT,
        TTL,
        CHANGES,
        OVERWRITE
    }

    /** The properties of a bucket that was never configured. */
    public static final BucketProperties DEFAULT =
            new BucketProperties(
                    3,
                    ReplicaCount.Symbolic.QUORUM,
                    ReplicaCount.Symbolic.QUORUM,
                    Quorum.Kind.SLOPPY,
                    Conflict.SIBLINGS);

    /**
     * @throws IllegalArgumentException if n, r, w or another property is out of range
     */
    public BucketProperties {
        if (n < 1 || n > StoredRecord.MAX_REPLICA_COUNT) {
            throw new IllegalArgumentException(
                    "n " + n + " is not in 1 to " + StoredRecord.MAX_REPLICA_COUNT);
        }
        requireAtMostN("r", r, n);
        requireAtMostN("w", w, n);
        if (ttlMillis != 0 && (ttlMillis < MIN_TTL_MILLIS || ttlMillis > MAX_TTL_MILLIS)) {
            throw new IllegalArgumentException(
                    "time to live is out of range: " + ttlMillis + " ms");
        }
        if (changesMillis < 0
                || changesMillis > MAX_CHANGES_MILLIS
                || (changesMillis == 0) != (feedId == 0)) {
            throw new IllegalArgumentException(
                    "invalid feed retention " + changesMillis + " ms or feed id " + feedId);
        }
        if (kind == Quorum.Kind.SESSION) {
            throw new IllegalArgumentException("only a request can ask for a session");
        }
        if (earlierN.isEmpty()) {
            emptinessCheckId = 0;
        }
    }

    /** Creates properties with no earlier n, time to live or change feed. */
    public BucketProperties(
            int n, ReplicaCount r, ReplicaCount w, Quorum.Kind kind, Conflict conflict) {
        this(n, r, w, kind, conflict, ReplicationFactors.NONE, 0, 0, 0, 0, false, 0);
    }

    /** Returns a copy with these previous values of n, excluding the current value. */
    public BucketProperties withEarlierN(ReplicationFactors factors) {
        return new BucketProperties(
                n,
                r,
                w,
                kind,
                conflict,
                factors.without(n),
                ttlMillis,
                changesMillis,
                feedId,
                oldestCursorMillis,
                overwrite,
                emptinessCheckId);
    }

    /** Returns a copy with this default time to live, where 0 means none. */
    public BucketProperties withTtl(long millis) {
        return new BucketProperties(
                n,
                r,
                w,
                kind,
                conflict,
                earlierN,
                millis,
                changesMillis,
                feedId,
                oldestCursorMillis,
                overwrite,
                emptinessCheckId);
    }

    /** Returns a copy with this change feed retention and id, where 0 ms means no feed. */
    public BucketProperties withFeed(long millis, long id) {
        return new BucketProperties(
                n,
                r,
                w,
                kind,
                conflict,
                earlierN,
                ttlMillis,
                millis,
                millis == 0 ? 0 : id,
                0,
                overwrite,
                emptinessCheckId);
    }

    public BucketProperties withOldestCursor(long millis) {
        return new BucketProperties(
                n,
                r,
                w,
                kind,
                conflict,
                earlierN,
                ttlMillis,
                changesMillis,
                feedId,
                millis,
                overwrite,
                emptinessCheckId);
    }

    public BucketProperties withOverwrite(boolean isOn) {
        return new BucketProperties(
                n,
                r,
                w,
                kind,
                conflict,
                earlierN,
                ttlMillis,
                changesMillis,
                feedId,
                oldestCursorMillis,
                isOn,
                emptinessCheckId);
    }

    public BucketProperties withEmptinessCheck(long id) {
        return new BucketProperties(
                n,
                r,
                w,
                kind,
                conflict,
                earlierN,
                ttlMillis,
                changesMillis,
                feedId,
                oldestCursorMillis,
                overwrite,
                id);
    }

    /**
     * Returns the settable properties, of which the named ones come from {@code values}.
     *
     * @throws IllegalArgumentException if r or w would exceed n
     */
    public BucketProperties patched(Set<Name> names, BucketProperties values) {
        Function<Name, BucketProperties> source = name -> names.contains(name) ? values : this;
        BucketProperties feed = source.apply(Name.CHANGES);
        return new BucketProperties(
                        source.apply(Name.N).n,
                        source.apply(Name.R).r,
                        source.apply(Name.W).w,
                        source.apply(Name.QUORUM).kind,
                        source.apply(Name.CONFLICT).conflict)
                .withTtl(source.apply(Name.TTL).ttlMillis)
                .withFeed(feed.changesMillis, feed.feedId)
                .withOverwrite(source.apply(Name.OVERWRITE).overwrite);
    }

    /** The timestamp of the oldest feed cursor that is still valid at the given cluster time. */
    public long oldestCursorAt(long nowMillis) {
        return Math.max(oldestCursorMillis, nowMillis - changesMillis);
    }

    /** Version 0.2.0 cannot read a bucket with either of these properties. */
    public boolean hasTtlOrFeed() {
        return ttlMillis != 0 || changesMillis != 0;
    }

    /**
     * The bucket's r, raised if necessary so that a read overlaps every write that w primaries
     * stored, including writes under an earlier n.
     *
     * @param memberCount how many members may hold partitions
     */
    public ReplicaCount overlappingR(int memberCount) {
        int replicas = Math.min(n, memberCount);
        int minReplicasWithWrite = w.resolve(replicas);
        for (int earlier : earlierN.values()) {
            int earlierReplicas = Math.min(earlier, memberCount);
            minReplicasWithWrite =
                    Math.min(
                            minReplicasWithWrite,
                            Math.min(w.resolve(earlierReplicas), earlierReplicas)
                                    - Math.max(0, earlierReplicas - replicas));
        }
        int required = replicas - Math.max(1, minReplicasWithWrite) + 1;
        if (r.resolve(replicas) > replicas) {
            return ReplicaCount.Symbolic.ALL;
        }
        return r.resolve(replicas) >= required ? r : new ReplicaCount.Exactly(required);
    }

    private static void requireAtMostN(String name, ReplicaCount count, int n) {
        if (count instanceof ReplicaCount.Exactly exactly
                && (exactly.value() < 1 || exactly.value() > n)) {
            throw new IllegalArgumentException(
                    name + " " + exactly.value() + " is not in 1 to " + n + ", the bucket's n");
        }
    }
}

package coterie.replication.api;

import coterie.storage.StoredRecord;

/**
 * A bucket's settings, which apply unless a request overrides them.
 *
 * @param n replicas of a key, 1 to 9, capped at the number of members
 * @param r replies that a read needs
 * @param w acknowledgements that a write needs
 * @param kind whether fallbacks may replace primaries
 * @param conflict how concurrent values are resolved
 * @param earlierN the bucket's previous values of n, with whose majorities values may have been
 *     written
 * @param ttlMillis the time to live of values that are written without their own, or 0 for none; it
 *     applies to strong keys too
 * @param changesMillis how long a consumer of the change feed may stay away, or 0 for no feed
 * @param feedId changes whenever all cursors become invalid; 0 for no feed
 * @param oldestCursorMillis the cluster time before which cursors had expired when the retention
 *     was last raised, or 0. They stay expired, because their tombstones may be purged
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
        long oldestCursorMillis) {
    /** The shortest time to live. */
    public static final long MIN_TTL_MILLIS = 1_000;

    /** The longest time to live: 36,500 days. */
    public static final long MAX_TTL_MILLIS = 36_500 * 86_400_000L;

    /** The longest retention of a change feed: 90 days. */
    public static final long MAX_CHANGES_MILLIS = 90 * 86_400_000L;

    /** How concurrent values are resolved. The ordinals are stored: append only. */
    public enum Conflict {
        /** They are kept side by side until a client settles it. */
        SIBLINGS,
        /** The one that was written last is shown, by the clocks of those who wrote. */
        LAST_WRITE_WINS
    }

    /** Of a bucket whose properties nobody has set. */
    public static final BucketProperties DEFAULT =
            new BucketProperties(
                    3,
                    ReplicaCount.Symbolic.QUORUM,
                    ReplicaCount.Symbolic.QUORUM,
                    Quorum.Kind.SLOPPY,
                    Conflict.SIBLINGS);

    /**
     * @throws IllegalArgumentException where n is out of range, or a number of replies or
     *     acknowledgements is
     */
    public BucketProperties {
        if (n < 1 || n > StoredRecord.MAX_REPLICA_COUNT) {
            throw new IllegalArgumentException(
                    "n " + n + " is not in 1 to " + StoredRecord.MAX_REPLICA_COUNT);
        }
        requireAtMostN("r", r, n);
        requireAtMostN("w", w, n);
        if (ttlMillis != 0 && (ttlMillis < MIN_TTL_MILLIS || ttlMillis > MAX_TTL_MILLIS)) {
            throw new IllegalArgumentException("a time to live of " + ttlMillis + " ms");
        }
        if (changesMillis < 0
                || changesMillis > MAX_CHANGES_MILLIS
                || (changesMillis == 0) != (feedId == 0)) {
            throw new IllegalArgumentException(
                    "a feed of " + changesMillis + " ms with the id " + feedId);
        }
        if (kind == Quorum.Kind.SESSION) {
            throw new IllegalArgumentException("only a request can ask for a session");
        }
    }

    /** Of a bucket that has had no other n. */
    public BucketProperties(
            int n, ReplicaCount r, ReplicaCount w, Quorum.Kind kind, Conflict conflict) {
        this(n, r, w, kind, conflict, ReplicationFactors.NONE, 0, 0, 0, 0);
    }

    /** The same, of a bucket that has had these numbers of replicas. */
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
                oldestCursorMillis);
    }

    /** The same with this default time to live, or with 0 for none. */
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
                oldestCursorMillis);
    }

    /** The same with this change feed, or with 0 ms for none. */
    public BucketProperties withFeed(long millis, long id) {
        return new BucketProperties(
                n, r, w, kind, conflict, earlierN, ttlMillis, millis, millis == 0 ? 0 : id, 0);
    }

    /** The same with another {@link #oldestCursorMillis}. */
    public BucketProperties withOldestCursor(long millis) {
        return new BucketProperties(
                n, r, w, kind, conflict, earlierN, ttlMillis, changesMillis, feedId, millis);
    }

    /** At this cluster time, a consumer must have caught up no earlier than the result. */
    public long oldestCursorAt(long nowMillis) {
        return Math.max(oldestCursorMillis, nowMillis - changesMillis);
    }

    /** Whether it has a property that version 0.2.0 cannot read. */
    public boolean hasTtlOrFeed() {
        return ttlMillis != 0 || changesMillis != 0;
    }

    /**
     * The bucket's r, raised if necessary so that a read overlaps every write that w primaries
     * stored, also under an earlier n.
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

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
 */
public record BucketProperties(
        int n,
        ReplicaCount r,
        ReplicaCount w,
        Quorum.Kind kind,
        Conflict conflict,
        ReplicationFactors earlierN) {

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
                    ReplicaCount.Word.QUORUM,
                    ReplicaCount.Word.QUORUM,
                    Quorum.Kind.SLOPPY,
                    Conflict.SIBLINGS);

    /**
     * @throws IllegalArgumentException where n is out of range, or a number of replies or
     *     acknowledgements is
     */
    public BucketProperties {
        if (n < 1 || n > StoredRecord.MAX_COPIES) {
            throw new IllegalArgumentException(
                    "n " + n + " is not in 1 to " + StoredRecord.MAX_COPIES);
        }
        check("r", r, n);
        check("w", w, n);
        if (kind == Quorum.Kind.SESSION) {
            throw new IllegalArgumentException("only a request can ask for a session");
        }
    }

    /** Of a bucket that has had no other n. */
    public BucketProperties(
            int n, ReplicaCount r, ReplicaCount w, Quorum.Kind kind, Conflict conflict) {
        this(n, r, w, kind, conflict, ReplicationFactors.NONE);
    }

    /** The same, of a bucket that has had these numbers of replicas. */
    public BucketProperties after(ReplicationFactors had) {
        return new BucketProperties(n, r, w, kind, conflict, had.without(n));
    }

    private static void check(String name, ReplicaCount count, int n) {
        if (count instanceof ReplicaCount.Exactly exactly
                && (exactly.value() < 1 || exactly.value() > n)) {
            throw new IllegalArgumentException(
                    name + " " + exactly.value() + " is not in 1 to " + n + ", the bucket's n");
        }
    }
}

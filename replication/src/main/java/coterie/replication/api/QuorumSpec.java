package coterie.replication.api;

import coterie.storage.StoredRecord;
import org.jspecify.annotations.Nullable;

/**
 * The quorum that a request asks for, before it is resolved against the number of members. That
 * number can change while the request is in flight.
 *
 * @param n the number of replicas of the key, 1 to {@value StoredRecord#MAX_REPLICA_COUNT}, capped
 *     at the current number of members
 * @param count how many replicas must respond
 * @param kind whose responses count
 * @param earlierN previous values of N. A majority must also respond for each of them, because two
 *     of the first three nodes and three of five need not intersect
 */
public record QuorumSpec(int n, ReplicaCount count, Quorum.Kind kind, ReplicationFactors earlierN) {

    /**
     * @throws IllegalArgumentException if N is out of range, or the count is not between 1 and N
     */
    public QuorumSpec {
        boolean isValid =
                n >= 1
                        && n <= StoredRecord.MAX_REPLICA_COUNT
                        && (count.resolve(n) >= 1 && count.resolve(n) <= n);
        if (!isValid) {
            throw new IllegalArgumentException("invalid quorum: count=" + count + ", n=" + n);
        }
    }

    /** Creates a quorum without earlier values of N. */
    public QuorumSpec(int n, ReplicaCount count, Quorum.Kind kind) {
        this(n, count, kind, ReplicationFactors.NONE);
    }

    /**
     * Combines a request's parameters with the bucket's defaults.
     *
     * @param n the request's N, or null for the default
     * @param count the request's R or W, or null for the default
     * @param kind the request's kind, or null for the default
     * @param defaultCount the bucket's r or w, which is capped at N
     * @param bucket the bucket's properties, whose n is capped at the number of members
     * @param memberCount how many members may hold partitions
     * @return the quorum, or null if N, R or W is out of range
     */
    public static @Nullable QuorumSpec fromRequest(
            @Nullable Integer n,
            @Nullable ReplicaCount count,
            Quorum.@Nullable Kind kind,
            ReplicaCount defaultCount,
            BucketProperties bucket,
            int memberCount) {
        int maxReplicas = Math.min(memberCount, StoredRecord.MAX_REPLICA_COUNT);
        int replicas = n != null ? n : Math.min(bucket.n(), maxReplicas);
        if (replicas < 1 || replicas > maxReplicas) {
            return null;
        }
        int required = count != null ? count.resolve(replicas) : 1;
        if (required < 1 || required > replicas) {
            return null;
        }
        boolean isSession = kind == Quorum.Kind.SESSION;
        if (isSession && (n != null || (count != null && 2 * required <= replicas))) {
            return null;
        }
        int requestedN = n != null ? n : bucket.n();
        return new QuorumSpec(
                requestedN,
                count != null ? count : capAtN(defaultCount, requestedN),
                kind != null ? kind : bucket.kind(),
                isSession ? bucket.earlierN() : ReplicationFactors.NONE);
    }

    /** Returns a copy that also requires a majority for each of these values of N. */
    public QuorumSpec withEarlierN(ReplicationFactors factors) {
        return new QuorumSpec(n, count, kind, factors);
    }

    /** A majority read must also find the majority writes that used an earlier n of the bucket. */
    public QuorumSpec coveringEarlierWrites(BucketProperties bucket, int memberCount) {
        return !bucket.earlierN().isEmpty()
                        && n >= Math.min(bucket.n(), memberCount)
                        && resolve(memberCount).isStrictMajority()
                ? withEarlierN(bucket.earlierN())
                : this;
    }

    /**
     * The quorum of a read that precedes a write with this quorum.
     *
     * @param r null for the bucket's r, or in a session for a majority
     */
    public QuorumSpec forPrecedingRead(@Nullable ReplicaCount r, BucketProperties bucket) {
        ReplicaCount defaultR =
                kind == Quorum.Kind.SESSION ? ReplicaCount.Symbolic.QUORUM : bucket.r();
        return new QuorumSpec(
                n, capAtN(r == null || r.resolve(n) < 1 ? defaultR : r, n), kind, earlierN);
    }

    /**
     * The quorum with which a read writes its result back. Only session requests keep the earlier
     * values of N, so other requests create no replicas beyond the current N.
     */
    public QuorumSpec forWriteBack() {
        return kind == Quorum.Kind.SESSION || earlierN.isEmpty()
                ? this
                : withEarlierN(ReplicationFactors.NONE);
    }

    /**
     * The greatest of the current and earlier values of N, which is how many replicas must keep a
     * write.
     */
    public int maxReplicaCount() {
        return Math.max(n, earlierN.max());
    }

    private static ReplicaCount capAtN(ReplicaCount count, int n) {
        return count.resolve(n) > n ? ReplicaCount.Symbolic.ALL : count;
    }

    /**
     * The quorum for listing a bucket. Only primaries count, because hints are not listed.
     *
     * @param r the number of replies needed, which is capped at N
     * @param kind selects the preference list
     */
    public static QuorumSpec ofListing(BucketProperties bucket, ReplicaCount r, Quorum.Kind kind) {
        return new QuorumSpec(
                bucket.n(),
                capAtN(r, bucket.n()),
                kind.usesLocalList() ? Quorum.Kind.LOCAL : Quorum.Kind.STRICT);
    }

    /** Computes the concrete N and required count for a cluster of this size. */
    public Quorum resolve(int memberCount) {
        int replicas = Math.min(n, memberCount);
        int minRequired =
                kind == Quorum.Kind.SESSION ? ReplicaCount.Symbolic.QUORUM.resolve(replicas) : 1;
        return new Quorum(
                replicas, Math.clamp(count.resolve(replicas), minRequired, replicas), kind);
    }

    /** Whether fallbacks may replace primaries. */
    public boolean isSloppy() {
        return kind == Quorum.Kind.SLOPPY;
    }
}

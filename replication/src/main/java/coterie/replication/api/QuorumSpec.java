package coterie.replication.api;

import coterie.storage.StoredRecord;
import org.jspecify.annotations.Nullable;

/**
 * The quorum that a request asks for, before it is resolved against the number of members. That
 * number can change while the request is in flight.
 *
 * @param n the number of replicas of the key, 1 to {@value StoredRecord#MAX_REPLICA_COUNT}, capped
 *     at the current number of members
 * @param count how many of them must respond
 * @param kind whose responses count
 * @param earlierN other values of N, of each of which a majority must also respond: two of the
 *     first three nodes and three of five need not intersect
 */
public record QuorumSpec(int n, ReplicaCount count, Quorum.Kind kind, ReplicationFactors earlierN) {

    /**
     * @throws IllegalArgumentException where N is out of range, or a number of answers is below 1
     */
    public QuorumSpec {
        boolean isValid =
                n >= 1
                        && n <= StoredRecord.MAX_REPLICA_COUNT
                        && (count.resolve(n) >= 1 && count.resolve(n) <= n);
        if (!isValid) {
            throw new IllegalArgumentException("no terms: " + count + " of " + n);
        }
    }

    /** By one N alone. */
    public QuorumSpec(int n, ReplicaCount count, Quorum.Kind kind) {
        this(n, count, kind, ReplicationFactors.NONE);
    }

    /**
     * Settles what a request asks for.
     *
     * @param n the request's N, or null for the default
     * @param count the request's R or W, or null for the default
     * @param kind the request's kind, or null for the default
     * @param defaultCount the bucket's r or w, which counts as N where it is greater
     * @param bucket the bucket's properties; its n counts as the number of members where it is
     *     greater
     * @param memberCount how many members may hold partitions
     * @return the terms, or null if N, R or W is out of range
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

    /** The same, and a majority by each of these. */
    public QuorumSpec withEarlierN(ReplicationFactors factors) {
        return new QuorumSpec(n, count, kind, factors);
    }

    /**
     * Those by which a read writes back. Only sessions write by an earlier n, so other requests
     * make no copies beyond the present one.
     */
    public QuorumSpec forWriteBack() {
        return kind == Quorum.Kind.SESSION || earlierN.isEmpty()
                ? this
                : withEarlierN(ReplicationFactors.NONE);
    }

    /** The greatest N of all, which is how many replicas have to keep what is written. */
    public int maxReplicaCount() {
        return Math.max(n, earlierN.max());
    }

    /** What a default comes to, which counts as N where it is greater. */
    private static ReplicaCount capAtN(ReplicaCount count, int n) {
        return count.resolve(n) > n ? ReplicaCount.Symbolic.ALL : count;
    }

    /**
     * What a listing of a bucket asks for, of primaries alone, since hints are not listed.
     *
     * @param r counts as N where it is greater
     */
    public static QuorumSpec ofListing(BucketProperties bucket, ReplicaCount r) {
        return new QuorumSpec(bucket.n(), capAtN(r, bucket.n()), Quorum.Kind.STRICT);
    }

    /** What they come to among so many members. */
    public Quorum resolve(int memberCount) {
        int replicas = Math.min(n, memberCount);
        int minRequired =
                kind == Quorum.Kind.SESSION ? ReplicaCount.Symbolic.QUORUM.resolve(replicas) : 1;
        return new Quorum(
                replicas, Math.clamp(count.resolve(replicas), minRequired, replicas), kind);
    }

    /** Whether fallbacks may stand in for primaries. */
    public boolean isSloppy() {
        return kind == Quorum.Kind.SLOPPY;
    }
}

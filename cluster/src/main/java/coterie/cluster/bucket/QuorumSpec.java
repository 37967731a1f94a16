package coterie.cluster.bucket;

import coterie.storage.row.StoredRecord;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The quorum that a request asks for, before it is resolved against the number of members. That
 * number can change while the request is in flight.
 *
 * @param n the number of replicas of the key, 1 to {@value StoredRecord#MAX_REPLICA_COUNT}, capped
 *     at the current number of members
 * @param count how many replicas must respond
 * @param kind whose responses count
 * @param extras further quorums, with which the request overlaps those that have another N or W
 */
public record QuorumSpec(int n, ReplicaCount count, Quorum.Kind kind, List<ExtraQuorum> extras) {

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

    /** Creates a quorum without extras. */
    public QuorumSpec(int n, ReplicaCount count, Quorum.Kind kind) {
        this(n, count, kind, List.of());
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
        QuorumSpec own =
                new QuorumSpec(
                        requestedN,
                        count != null ? count : defaultCount.cappedAt(requestedN),
                        kind != null ? kind : bucket.kind());
        return isSession ? own.withMajoritiesOf(bucket.earlierN()) : own;
    }

    /** Returns a copy that also requires a majority for each of these values of N. */
    public QuorumSpec withMajoritiesOf(ReplicationFactors factors) {
        QuorumSpec joint = this;
        for (int other : factors.values()) {
            joint = joint.with(ExtraQuorum.majorityOf(other));
        }
        return joint;
    }

    public QuorumSpec with(ExtraQuorum extra) {
        if (extras.contains(extra)) {
            return this;
        }
        List<ExtraQuorum> all = new ArrayList<>(extras);
        all.add(extra);
        return new QuorumSpec(n, count, kind, List.copyOf(all));
    }

    /**
     * The quorum with which a read writes its result back. Only session requests keep the earlier
     * values of N, so other reads create no replicas beyond the current N.
     */
    public QuorumSpec forWriteBack() {
        return kind == Quorum.Kind.SESSION || extras.isEmpty()
                ? this
                : new QuorumSpec(n, count, kind);
    }

    /** The greatest N of all quorums, which is how many replicas must keep a write. */
    public int maxReplicaCount() {
        return maxN(false);
    }

    /** The greatest N of the required quorums. The nodes after these can be fallbacks. */
    public int primaryCount() {
        return maxN(true);
    }

    private int maxN(boolean onlyRequired) {
        int max = n;
        for (int i = 0; i < extras.size(); i++) {
            ExtraQuorum extra = extras.get(i);
            max = extra.isRequired() || !onlyRequired ? Math.max(max, extra.n()) : max;
        }
        return max;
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
                r.cappedAt(bucket.n()),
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

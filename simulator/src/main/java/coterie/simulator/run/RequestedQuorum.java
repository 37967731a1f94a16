package coterie.simulator.run;

import coterie.cluster.api.QuorumReceipt;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.ring.PartitionId;
import coterie.ring.PreferenceList;
import coterie.ring.Topology;
import coterie.storage.row.StoredRecord;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * The N and the R or W of one request, both as requested and as resolved.
 *
 * @param n as requested, or null for the bucket's default
 * @param count as requested, or null for the bucket's default
 * @param kind which nodes' responses count, as requested, or null for the bucket's default
 * @param resolvedN the resolved N
 * @param required the resolved R or W
 */
public record RequestedQuorum(
        @Nullable Integer n,
        @Nullable ReplicaCount count,
        Quorum.@Nullable Kind kind,
        int resolvedN,
        int required) {

    /**
     * The minimum number of primaries that contribute to a successful response. It is 0 for a
     * sloppy quorum, which fallbacks can satisfy.
     */
    public int guaranteedPrimaries() {
        return isSloppy() ? 0 : required;
    }

    /**
     * Returns R or W for this number of replicas, which can be less than N after members have left.
     */
    int requiredFor(int replicas) {
        ReplicaCount requested = count != null ? count : ReplicaCount.Symbolic.QUORUM;
        return replicas >= resolvedN ? required : Math.min(requested.resolve(replicas), replicas);
    }

    /**
     * Whether the writes that a read returned must never be lost. This is not guaranteed for a
     * fallback, whose hint may expire if it counted towards no quorum. Nor is it guaranteed for a
     * node that was removed without knowing it, or whose join may be cancelled.
     */
    public boolean guaranteesDurability(QuorumReceipt receipt, Topology topology) {
        return receipt.replicas().stream()
                .allMatch(replica ->
                        replica.isPrimary()
                                && (!(isSloppy() || isLocal())
                                        || topology.isActiveInAllRings(replica.node())));
    }

    boolean isLocal() {
        return kind == Quorum.Kind.LOCAL;
    }

    RequestedQuorum asLocal() {
        return new RequestedQuorum(n, count, Quorum.Kind.LOCAL, resolvedN, required);
    }

    /** The lists in which a write that is coordinated in the region needs this quorum. */
    List<PreferenceList> writeLists(Topology topology, PartitionId partition, String region) {
        return isSloppy() || isLocal()
                ? topology.localWritePreferenceLists(partition, resolvedN, region)
                : topology.writePreferenceLists(partition, resolvedN);
    }

    boolean isSloppy() {
        return (kind != null ? kind : BucketProperties.DEFAULT.kind()) == Quorum.Kind.SLOPPY;
    }

    /**
     * Draws a random quorum. Most are majorities of the bucket's N, so that quorums intersect and
     * there are guarantees to check.
     */
    static RequestedQuorum draw(SplittableRandom random, int members) {
        int maxN = Math.min(members, StoredRecord.MAX_REPLICA_COUNT);
        Integer n = random.nextInt(4) > 0 ? null : random.nextInt(1, maxN + 1);
        int resolvedN = n != null ? n : Math.min(BucketProperties.DEFAULT.n(), maxN);
        ReplicaCount count =
                switch (random.nextInt(8)) {
                    case 0 -> new ReplicaCount.Exactly(random.nextInt(1, resolvedN + 1));
                    case 1 -> ReplicaCount.Symbolic.ONE;
                    case 2 -> ReplicaCount.Symbolic.ALL;
                    case 3, 4 -> ReplicaCount.Symbolic.QUORUM;
                    default -> null;
                };
        Quorum.Kind kind =
                switch (random.nextInt(4)) {
                    case 0, 1 -> Quorum.Kind.SLOPPY;
                    case 2 -> Quorum.Kind.STRICT;
                    default -> null;
                };
        return of(n, count, kind, resolvedN);
    }

    /** Returns an equivalent quorum that does not depend on the bucket's properties. */
    RequestedQuorum withExplicitDefaults() {
        return new RequestedQuorum(
                resolvedN,
                count != null ? count : ReplicaCount.Symbolic.QUORUM,
                kind != null ? kind : BucketProperties.DEFAULT.kind(),
                resolvedN,
                required);
    }

    /** A strict quorum of all replicas, with the largest possible N. */
    static RequestedQuorum allReplicas(int members) {
        int maxN = Math.min(members, StoredRecord.MAX_REPLICA_COUNT);
        return of(maxN, ReplicaCount.Symbolic.ALL, Quorum.Kind.STRICT, maxN);
    }

    /** A quorum that counts only the n primaries. */
    public static RequestedQuorum strict(int n, ReplicaCount.Symbolic count) {
        return of(n, count, Quorum.Kind.STRICT, n);
    }

    private static RequestedQuorum of(
            @Nullable Integer n,
            @Nullable ReplicaCount count,
            Quorum.@Nullable Kind kind,
            int resolvedN) {
        ReplicaCount requested = count != null ? count : ReplicaCount.Symbolic.QUORUM;
        return new RequestedQuorum(n, count, kind, resolvedN, requested.resolve(resolvedN));
    }

    @Override
    public String toString() {
        return required + " of " + resolvedN;
    }
}

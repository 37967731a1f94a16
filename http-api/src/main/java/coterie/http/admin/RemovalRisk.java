package coterie.http.admin;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.document.PlanDocument;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.PreferenceList;
import coterie.ring.Replicas;
import coterie.ring.Ring;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds the data that may exist only on the members that a ring change abandons.
 *
 * <p>A write is acknowledged once W replicas have it. Nothing proves that the others ever got it,
 * even if they are healthy now. A damaged replica counts as gone, because it may lack any key.
 */
final class RemovalRisk {

    private record WriteQuorum(int n, ReplicaCount w, Quorum.Kind kind) {}

    private final List<NodeId> dead;
    private final Ring ring;
    private final ClusterMetadata metadata;

    /** The largest N for which some partition loses all of its replicas, or 0. */
    private final int maxLostN;

    /** Many buckets share a quorum, and each check visits all partitions. */
    private final Map<WriteQuorum, Boolean> isAtRisk = new HashMap<>();

    RemovalRisk(List<NodeId> dead, Ring ring, ClusterMetadata metadata) {
        this.dead = dead;
        this.ring = ring;
        this.metadata = metadata;
        int maxN = 0;
        for (PartitionId partition : ring.partitioner().all()) {
            for (int n = maxN + 1; n <= Replicas.MAX_COUNT; n++) {
                List<NodeId> replicas = ring.replicas(partition).nodes(n);
                maxN = areGone(replicas.size(), replicas, partition) ? n : maxN;
            }
        }
        this.maxLostN = maxN;
    }

    PlanDocument.@Nullable Loss loss() {
        return maxLostN == 0
                ? null
                : new PlanDocument.Loss(
                        maxLostN, buckets(this::losesKeys), losesKeys(metadata.defaults()));
    }

    PlanDocument.@Nullable Risk risk() {
        List<String> buckets = buckets(this::mayLoseOnlyWrites);
        boolean hasDefaultBuckets = mayLoseOnlyWrites(metadata.defaults());
        boolean hasStrongKeys =
                metadata.strong().isInUse()
                        && metadata.strong().hasReplicaCount()
                        && mayLoseWrites(
                                metadata.strong().replicaCount(),
                                ReplicaCount.Symbolic.QUORUM,
                                Quorum.Kind.STRICT);
        return buckets.isEmpty() && !hasDefaultBuckets && !hasStrongKeys
                ? null
                : new PlanDocument.Risk(buckets, hasDefaultBuckets, hasStrongKeys);
    }

    private List<String> buckets(Predicate<BucketProperties> test) {
        return metadata.buckets().keySet().stream()
                .filter(name -> test.test(metadata.bucket(name)))
                .toList();
    }

    private boolean losesKeys(BucketProperties bucket) {
        return bucket.lowestN() <= maxLostN;
    }

    private boolean mayLoseOnlyWrites(BucketProperties bucket) {
        return !losesKeys(bucket)
                && (mayLoseWrites(bucket.n(), bucket.w(), bucket.kind())
                        || bucket.quorumChange().earlierW().entrySet().stream()
                                .anyMatch(earlier ->
                                        mayLoseWrites(
                                                earlier.getKey(),
                                                earlier.getValue(),
                                                bucket.kind())));
    }

    private boolean mayLoseWrites(int n, ReplicaCount w, Quorum.Kind kind) {
        return isAtRisk.computeIfAbsent(
                new WriteQuorum(n, w, kind),
                quorum ->
                        ring.partitioner().all().stream()
                                .anyMatch(partition -> isGone(quorum, partition)));
    }

    /** Whether the replicas that are gone can have acknowledged a write by themselves. */
    private boolean isGone(WriteQuorum quorum, PartitionId partition) {
        List<PreferenceList> lists =
                quorum.kind().usesLocalList()
                        ? ring.regions().stream()
                                .map(region ->
                                        ring.localPreferenceList(partition, quorum.n(), region))
                                .toList()
                        : List.of(ring.preferenceList(partition, quorum.n()));
        return lists.stream()
                .anyMatch(list ->
                        areGone(
                                Math.min(quorum.w().resolve(list.n()), list.n()),
                                quorum.kind() == Quorum.Kind.SLOPPY ? list.all() : list.primaries(),
                                partition));
    }

    private boolean areGone(int count, List<NodeId> nodes, PartitionId partition) {
        Predicate<NodeId> isGone =
                node ->
                        dead.contains(node)
                                || metadata.losses().damagedOn(node).contains(partition);
        return !Collections.disjoint(nodes, dead) && nodes.stream().filter(isGone).count() >= count;
    }
}

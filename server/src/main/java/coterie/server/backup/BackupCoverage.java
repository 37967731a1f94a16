package coterie.server.backup;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Ring;
import coterie.storage.row.LossMarker;
import coterie.storage.row.PendingRepair;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Decides whether the backups of some members have every acknowledged write of ordinary keys. A
 * write is on w of its n primaries, so the backups need n − w + 1 of them.
 *
 * <p>A replica that is being refilled may have lost a write that it acknowledged. It counts only if
 * the primaries that it has yet to compare with have backups too.
 */
final class BackupCoverage {

    private final ClusterMetadata metadata;
    private final Ring ring;
    private final Set<NodeId> missing;
    private final boolean lacksRegion;

    /** The peers with which each replica has yet to compare. */
    private final Map<Replica, Set<NodeId>> uncompared = new HashMap<>();

    private record Replica(NodeId node, PartitionId partition) {}

    /**
     * @param missing the members that hold partitions and have no backup
     */
    BackupCoverage(ClusterMetadata metadata, Set<NodeId> missing) {
        this.metadata = metadata;
        this.ring = metadata.membership().ring();
        this.missing = missing;
        this.lacksRegion =
                ring.ownersByRegion().stream()
                        .anyMatch(owners -> !owners.isEmpty() && missing.containsAll(owners));
        for (Member member : ring.members()) {
            NodeId node = member.id();
            metadata.losses().damagedOn(node).forEach(partition -> awaitAll(node, partition));
        }
    }

    /** The members that hold partitions and have no backup. */
    static SortedSet<NodeId> membersWithoutBackup(
            ClusterMetadata metadata, List<BackupFile> backups) {
        SortedSet<NodeId> missing =
                metadata.membership().ring().members().stream()
                        .filter(Member::canOwnPartitions)
                        .map(Member::id)
                        .collect(Collectors.toCollection(TreeSet::new));
        backups.forEach(backup -> missing.remove(new NodeId(backup.manifest().node())));
        return missing;
    }

    /** Adds a row of the node's backup. */
    void addPendingRepair(NodeId node, PendingRepair row) {
        boolean isComparison = row.reason() == PendingRepair.Reason.POSSIBLE_DATA_LOSS;
        if (isComparison && ring.replicas(row.partition()).contains(row.peer())) {
            uncomparedPeers(node, row.partition()).add(row.peer());
        } else if (isComparison || LossMarker.of(row) == LossMarker.LOCAL_COPIES) {
            awaitAll(node, row.partition());
        }
    }

    /** For a node that has just lost data, and has not yet recorded the comparisons it needs. */
    void addUnrecordedLoss(NodeId node) {
        ring.partitioner().all().forEach(partition -> awaitAll(node, partition));
    }

    private void awaitAll(NodeId node, PartitionId partition) {
        uncomparedPeers(node, partition).addAll(ring.replicas(partition).nodes());
    }

    private Set<NodeId> uncomparedPeers(NodeId node, PartitionId partition) {
        return uncompared.computeIfAbsent(new Replica(node, partition), _ -> new HashSet<>());
    }

    /** Describes each bucket, or class of buckets, that has partitions which may lack writes. */
    List<String> incompleteBuckets() {
        if (missing.isEmpty()) {
            return List.of();
        }
        Map<String, BucketProperties> buckets = new LinkedHashMap<>(metadata.buckets());
        buckets.put("all without properties", BucketProperties.DEFAULT);
        Map<BucketProperties, Long> counts = new HashMap<>();
        List<String> descriptions = new ArrayList<>();
        buckets.forEach((name, bucket) -> {
            long count =
                    counts.computeIfAbsent(
                            bucket, _ -> countPartitions(id -> mayLackWrites(id, bucket)));
            if (count > 0) {
                descriptions.add(name + ": " + count + " partitions");
            }
        });
        return List.copyOf(descriptions);
    }

    private long countPartitions(Predicate<PartitionId> test) {
        return ring.partitioner().all().stream().filter(test).count();
    }

    private boolean mayLackWrites(PartitionId partition, BucketProperties bucket) {
        // Whatever the bucket's quorum, a request may have chosen a local one.
        if (lacksRegion) {
            return true;
        }
        Map<Integer, ReplicaCount> settings = new HashMap<>(bucket.quorumChange().earlierW());
        // An earlier w under the current n is the lower one.
        settings.putIfAbsent(bucket.n(), bucket.w());
        return settings.entrySet().stream()
                .anyMatch(setting ->
                        primaryLists(partition, setting.getKey(), bucket.kind()).stream()
                                .anyMatch(list -> hasTooFew(partition, list, setting.getValue())));
    }

    /** The lists in which a write may have counted its quorum. */
    private List<List<NodeId>> primaryLists(PartitionId partition, int n, Quorum.Kind kind) {
        return kind == Quorum.Kind.STRICT
                ? List.of(ring.preferenceList(partition, n).primaries())
                : ring.regions().stream()
                        .filter(region -> !ring.owners(region).isEmpty())
                        .map(region -> ring.localPreferenceList(partition, n, region).primaries())
                        .toList();
    }

    private boolean hasTooFew(PartitionId partition, List<NodeId> primaries, ReplicaCount w) {
        List<NodeId> absent = primaries.stream().filter(missing::contains).toList();
        long counted =
                primaries.stream()
                        .filter(node -> !missing.contains(node))
                        .map(node ->
                                uncompared.getOrDefault(new Replica(node, partition), Set.of()))
                        .filter(peers -> Collections.disjoint(peers, absent))
                        .count();
        return counted < w.overlap(primaries.size());
    }
}

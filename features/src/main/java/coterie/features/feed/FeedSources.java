package coterie.features.feed;

import coterie.cluster.api.FeedCursor;
import coterie.cluster.api.FeedCursor.ShardId;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.metadata.StrongKeyMetadata;
import coterie.cluster.shard.ShardContext;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.PreferenceList;
import coterie.ring.Topology;
import coterie.storage.ShardMap;
import coterie.storage.scan.ChangeFilter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The shards from which a feed is read in one epoch: those that are primaries of its partitions. A
 * feed of fewer partitions therefore has a shorter cursor.
 */
final class FeedSources {
    private final Topology topology;
    private final boolean isStrong;
    private final List<Integer> replicationFactors;
    private final List<PartitionId> partitions;
    private final SortedMap<NodeId, List<PartitionId>> partitionsByMember = new TreeMap<>();
    private final SortedMap<NodeId, Integer> shardCounts = new TreeMap<>();

    /** A member that the cursor does not know is assumed to have one shard, until it responds. */
    FeedSources(ShardContext shard, ChangeFilter filter, FeedCursor cursor) {
        this.topology = shard.rings().topology();
        this.isStrong = filter.forRegisters();
        this.replicationFactors = replicationFactors(shard, filter.bucket(), filter.forRegisters());
        this.partitions =
                topology.readRing().partitioner().all().stream().filter(filter::selects).toList();
        for (PartitionId partition : partitions) {
            for (NodeId member : replicas(topology, partition, replicationFactors, isStrong)) {
                partitionsByMember.computeIfAbsent(member, _ -> new ArrayList<>()).add(partition);
            }
        }
        partitionsByMember
                .keySet()
                .forEach(member ->
                        shardCounts.put(member, cursor.shardCounts().getOrDefault(member, 1)));
    }

    /** Every value of N under which the bucket's keys may have been written. */
    static List<Integer> replicationFactors(ShardContext shard, String bucket, boolean isStrong) {
        StrongKeyMetadata strong = shard.rings().metadata().strong();
        BucketProperties properties = shard.rings().bucketProperties(bucket);
        return isStrong && strong.hasReplicaCount()
                ? List.of(strong.replicaCount())
                : properties.earlierN().with(properties.n()).values();
    }

    /** Ordinary keys have replicas in each region, and strong keys only in the global list. */
    static List<NodeId> replicas(
            Topology topology,
            PartitionId partition,
            List<Integer> replicationFactors,
            boolean isStrong) {
        int n = Collections.max(replicationFactors);
        if (!isStrong) {
            return topology.writeReplicas(partition, n);
        }
        List<PreferenceList> preferenceLists = topology.writePreferenceLists(partition, n);
        return preferenceLists.size() == 1
                ? preferenceLists.getFirst().primaries()
                : preferenceLists.stream()
                        .flatMap(list -> list.primaries().stream())
                        .distinct()
                        .toList();
    }

    /**
     * The assumed number of shards of each member. The caller updates this map from the members'
     * replies.
     */
    SortedMap<NodeId, Integer> shardCounts() {
        return shardCounts;
    }

    List<ShardId> shardsOf(NodeId member) {
        return partitionsByMember.getOrDefault(member, List.of()).stream()
                .map(partition -> shardOf(member, partition))
                .distinct()
                .toList();
    }

    List<ShardId> shardsOf(Key key) {
        PartitionId partition = topology.readRing().partitioner().of(key);
        return replicas(topology, partition, replicationFactors, isStrong).stream()
                .map(member -> shardOf(member, partition))
                .toList();
    }

    private ShardId shardOf(NodeId member, PartitionId partition) {
        return new ShardId(
                member, new ShardMap(shardCounts.getOrDefault(member, 1)).shardOf(partition));
    }

    /** Whether every majority of every partition's primaries includes one of these shards. */
    boolean intersectsEveryMajority(Set<ShardId> shards) {
        for (PartitionId partition : partitions) {
            for (int n : replicationFactors) {
                for (PreferenceList list : topology.writePreferenceLists(partition, n)) {
                    int missing = 0;
                    for (NodeId member : list.primaries()) {
                        missing += shards.contains(shardOf(member, partition)) ? 0 : 1;
                    }
                    if (missing > list.primaries().size() / 2) {
                        return false;
                    }
                }
            }
        }
        return true;
    }
}

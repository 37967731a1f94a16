package coterie.replication.repair;

import coterie.replication.api.BucketProperties;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.ring.MemberState;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Topology;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Decides whether a node may set a corrupt shard aside, and refill it from the other replicas. If
 * the shard may hold the only copy of something, that would hide a loss, so an operator must
 * decide.
 */
public final class CorruptShardRule {

    /** A disk that has corrupted one shard more often than this is not refilled again. */
    public static final int MAX_SET_ASIDE_COPIES = 3;

    private CorruptShardRule() {}

    /** What the node does about the shard. */
    public sealed interface Decision {}

    /** The other replicas have everything. */
    public record SetAside() implements Decision {}

    /** These peers have yet to confirm that their copies are whole. */
    public record Wait(SortedSet<NodeId> peers) implements Decision {}

    /** The node exits. The reason is a sentence for the operator. */
    public record Stop(String reason) implements Decision {}

    /**
     * A corrupt shard of this node.
     *
     * @param partitions all that map to the shard, whether or not this node replicates them
     * @param hasSingleCopies whether it stored records with N = 1
     * @param setAsideCopies how many of its predecessors are in the data directory
     */
    public record CorruptShard(
            List<PartitionId> partitions, boolean hasSingleCopies, int setAsideCopies) {}

    /**
     * What a peer reports about its own copies.
     *
     * @param refilling the partitions in which it may have lost data
     * @param isSettled false while it starts, fetches strong keys, or has a stopped shard
     */
    public record PeerHealth(boolean isCorrupt, Set<PartitionId> refilling, boolean isSettled) {}

    /** Decides from the reports of the peers that have responded. */
    public static Decision decide(
            NodeId self,
            CorruptShard shard,
            ClusterMetadata metadata,
            Map<NodeId, PeerHealth> reports) {
        if (shard.setAsideCopies() >= MAX_SET_ASIDE_COPIES) {
            return new Stop(
                    "The shard has already been set aside %s times, so replace the disk."
                            .formatted(shard.setAsideCopies()));
        }
        SortedMap<Integer, String> counts = replicaCounts(metadata);
        if (counts.containsKey(1)) {
            return onlyCopy(counts.get(1) + " kept only one replica");
        }
        if (shard.hasSingleCopies()) {
            return onlyCopy("values were written with N = 1");
        }
        Membership membership = metadata.membership();
        if (peersByPartition(self, shard.partitions(), counts.firstKey(), membership)
                .containsValue(List.of())) {
            return onlyCopy("no other member stores its keys");
        }
        TreeSet<NodeId> peers = new TreeSet<>();
        peersByPartition(self, shard.partitions(), counts.lastKey(), membership)
                .values()
                .forEach(peers::addAll);
        if (metadata.strong().isInUse()) {
            // An empty shard changes the disk id, which voids the node's votes in all shards.
            peersByPartition(
                            self,
                            membership.ring().partitioner().all(),
                            metadata.strong().replicaCount(),
                            membership)
                    .values()
                    .forEach(peers::addAll);
        }
        TreeSet<NodeId> awaited = new TreeSet<>();
        for (NodeId peer : peers) {
            PeerHealth health = reports.get(peer);
            if (health == null) {
                awaited.add(peer);
            } else if (health.isCorrupt()) {
                return onlyCopy(peer + " has a corrupt shard too");
            } else if (!Collections.disjoint(health.refilling(), shard.partitions())) {
                return onlyCopy(peer + " is still refilling the same partitions");
            } else if (!health.isSettled() || !health.refilling().isEmpty()) {
                awaited.add(peer);
            }
        }
        return awaited.isEmpty() ? new SetAside() : new Wait(awaited);
    }

    private static Stop onlyCopy(String cause) {
        return new Stop("It may hold the only copy of some data, because " + cause + ".");
    }

    /** Every N under which data may be stored, with one of its users. */
    private static SortedMap<Integer, String> replicaCounts(ClusterMetadata metadata) {
        SortedMap<Integer, String> counts = new TreeMap<>();
        counts.put(BucketProperties.DEFAULT.n(), "buckets without properties");
        metadata.buckets()
                .forEach((name, bucket) -> {
                    for (int n : bucket.earlierN().with(bucket.n()).values()) {
                        counts.putIfAbsent(n, "the bucket '" + name + "'");
                    }
                });
        if (metadata.strong().isInUse()) {
            counts.put(metadata.strong().replicaCount(), "strong keys");
        }
        return counts;
    }

    /** Only peers in the read ring count, because a joining member may have no data yet. */
    private static Map<PartitionId, List<NodeId>> peersByPartition(
            NodeId self, List<PartitionId> partitions, int n, Membership membership) {
        Topology topology = membership.topology();
        Map<NodeId, MemberState> states = membership.states();
        Map<PartitionId, List<NodeId>> peers = new TreeMap<>();
        for (PartitionId partition : partitions) {
            if (topology.writeReplicas(partition, n).contains(self)) {
                List<NodeId> others =
                        new ArrayList<>(topology.readRing().replicas(partition).nodes(n));
                others.removeIf(id -> id.equals(self) || states.get(id) == MemberState.REMOVED);
                peers.put(partition, others);
            }
        }
        return peers;
    }
}

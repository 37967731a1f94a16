package coterie.replication.quorum.replica;

import coterie.replication.api.BucketProperties;
import coterie.replication.api.Losses;
import coterie.replication.shard.PeerCall;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.RepairRequest;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Replicas;
import coterie.storage.LossMarker;
import coterie.storage.PendingRepair;
import coterie.storage.PendingRepairChange;
import coterie.storage.StoredRecord;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides on the partitions that have lost records whose keys are unknown. A comparison with one
 * whole replica restores them. Without such a replica, the partition is a <em>lost range</em>: it
 * cannot tell that a key is absent, until an operator accepts the loss.
 */
public final class LostRanges {
    private final ShardContext shard;
    private final Set<PartitionId> deciding = new TreeSet<>();
    private volatile Losses losses = Losses.NONE;
    private List<PartitionId> partitions = List.of();

    LostRanges(ShardContext shard) {
        this.shard = shard;
    }

    private boolean has(LossMarker marker, PartitionId partition) {
        Map<PendingRepair, Long> rows = shard.engine().pendingRepairs();
        return !rows.isEmpty() && rows.containsKey(marker.in(partition));
    }

    /** Whether this replica has lost records that it has not restored from a whole one. */
    public boolean lacksRecords(PartitionId partition) {
        return has(LossMarker.LOCAL_COPIES, partition) || has(LossMarker.ALL_COPIES, partition);
    }

    /** Whether the partition may yet turn out to be lost. */
    boolean isUndecided(PartitionId partition) {
        return has(LossMarker.LOCAL_COPIES, partition)
                && !isLost(partition, StoredRecord.MAX_REPLICA_COUNT);
    }

    /** Whether keys with this N may be gone from all their replicas. */
    boolean isLost(PartitionId partition, int n) {
        return has(LossMarker.ALL_COPIES, partition)
                || (has(LossMarker.LOCAL_COPIES, partition)
                        && isOnlyReplica(partition, Replicas.MAX_COUNT))
                || (has(LossMarker.SINGLE_COPIES, partition) && isOnlyReplica(partition, n));
    }

    private boolean isOnlyReplica(PartitionId partition, int n) {
        return shard.placement().readReplicas(partition).nodes(n).equals(List.of(shard.self()));
    }

    /** Thread-safe. */
    Losses losses() {
        return losses;
    }

    private void publish() {
        losses =
                new Losses(
                        0,
                        List.of(),
                        List.of(),
                        partitions.stream()
                                .filter(partition -> isLost(partition, 1))
                                .map(PartitionId::value)
                                .toList());
    }

    /** Clears or confirms the markers whose partitions have been compared. */
    void review(List<PartitionId> shardPartitions) {
        partitions = shardPartitions;
        publish();
        Map<PendingRepair, Long> rows = shard.engine().pendingRepairs();
        Set<PartitionId> uncompared =
                rows.keySet().stream()
                        .filter(row -> row.reason() == PendingRepair.Reason.POSSIBLE_DATA_LOSS)
                        .map(PendingRepair::partition)
                        .collect(Collectors.toSet());
        for (PendingRepair row : rows.keySet()) {
            PartitionId partition = row.partition();
            LossMarker marker = LossMarker.ofPeer(row.peer());
            // The replay of a log knows neither the shard's partitions nor the ring.
            if ((marker != null && !partitions.contains(partition))
                    || (marker == LossMarker.SINGLE_COPIES && !isOnlyReplica(partition, 1))) {
                clear(row);
            } else if (marker == LossMarker.LOCAL_COPIES
                    && !shard.engine().mayHaveLostData()
                    && !uncompared.contains(partition)) {
                decide(partition);
            }
        }
    }

    private void decide(PartitionId partition) {
        Replicas replicas = shard.placement().readReplicas(partition);
        // The fewest replicas with which this node shares a bucket. N = 1 has its own marker.
        List<NodeId> holders =
                Stream.concat(
                                Stream.of(BucketProperties.DEFAULT),
                                shard.rings().metadata().buckets().values().stream())
                        .map(bucket -> replicas.nodes(bucket.n()))
                        .filter(nodes -> nodes.size() > 1 || replicas.nodes().size() == 1)
                        .filter(nodes -> nodes.contains(shard.self()))
                        .min(Comparator.comparingInt(List::size))
                        .orElse(List.of());
        if (holders.isEmpty() || has(LossMarker.ALL_COPIES, partition)) {
            clear(LossMarker.LOCAL_COPIES.in(partition));
        } else if (deciding.add(partition)) {
            findWholeReplica(
                    partition,
                    holders.stream().filter(node -> !node.equals(shard.self())).iterator());
        }
    }

    private void findWholeReplica(PartitionId partition, Iterator<NodeId> peers) {
        if (!peers.hasNext()) {
            onDecided(partition, true);
            return;
        }
        new PeerCall(shard, peers.next(), RecordRecovery.TIMEOUT_NANOS)
                .send(
                        id -> new RepairRequest.IsWhole(id, shard.epoch(), partition),
                        reply -> {
                            if (reply.isVerified()) {
                                onDecided(partition, false);
                            } else {
                                findWholeReplica(partition, peers);
                            }
                        },
                        failure -> {
                            deciding.remove(partition);
                            PeerReply.Refused rejection = failure.rejection();
                            // An older release has no markers.
                            if (rejection != null
                                    && rejection.reason() == PeerReply.Reason.UNSUPPORTED) {
                                onDecided(partition, false);
                            }
                        });
    }

    private void onDecided(PartitionId partition, boolean isLost) {
        deciding.remove(partition);
        PendingRepair undecided = LossMarker.LOCAL_COPIES.in(partition);
        if (isLost && has(LossMarker.LOCAL_COPIES, partition)) {
            shard.engine()
                    .updatePendingRepairs(
                            new PendingRepairChange.MarkPending(
                                    LossMarker.ALL_COPIES.in(partition)),
                            () -> {
                                publish();
                                clear(undecided);
                            });
        } else {
            clear(undecided);
        }
    }

    /** Makes the missing keys of the lost ranges absent. */
    void accept() {
        for (PartitionId partition : partitions) {
            if (isLost(partition, 1)) {
                Stream.of(LossMarker.LOCAL_COPIES, LossMarker.SINGLE_COPIES, LossMarker.ALL_COPIES)
                        .forEach(marker -> clear(marker.in(partition)));
            }
        }
    }

    /** Any commit will do, because a new loss is marked only while the shard is closed. */
    private void clear(PendingRepair row) {
        shard.engine()
                .updatePendingRepairs(
                        new PendingRepairChange.MarkRepaired(row, Long.MAX_VALUE), this::publish);
    }
}

package coterie.cluster.metadata;

import coterie.ring.Epoch;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Topology;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The part of the cluster metadata that concerns strong keys.
 *
 * @param replicaCount the number of primaries of each key, or 0 until every member supports strong
 *     keys
 * @param disks the registered disks; members register them after the first client request for a
 *     strong key
 * @param lossAcceptedAt the epoch that began when an operator last accepted a loss, or null
 * @param fencingFloor locks issue only fencing tokens above this; a restore raises it
 */
public record StrongKeyMetadata(
        int replicaCount,
        SortedMap<NodeId, RegisteredDisk> disks,
        @Nullable Epoch lossAcceptedAt,
        long fencingFloor) {

    public static final int DEFAULT_REPLICA_COUNT = 3;

    /** The initial value, before any command about strong keys. */
    public static final StrongKeyMetadata NONE = new StrongKeyMetadata(0, new TreeMap<>(), null, 0);

    public StrongKeyMetadata {
        disks = Collections.unmodifiableSortedMap(new TreeMap<>(disks));
    }

    public boolean hasReplicaCount() {
        return replicaCount > 0;
    }

    /** Whether strong keys may exist. If not, ring changes do not wait for their transfer. */
    public boolean isInUse() {
        return !disks.isEmpty();
    }

    /** Sets the count only once, because majorities of two different counts need not overlap. */
    StrongKeyMetadata withReplicaCount(int proposedCount) {
        return hasReplicaCount()
                ? this
                : new StrongKeyMetadata(proposedCount, disks, lossAcceptedAt, fencingFloor);
    }

    StrongKeyMetadata withDisk(NodeId member, RegisteredDisk disk) {
        SortedMap<NodeId, RegisteredDisk> changed = new TreeMap<>(disks);
        changed.put(member, disk);
        return new StrongKeyMetadata(replicaCount, changed, lossAcceptedAt, fencingFloor)
                .withReplicaCount(DEFAULT_REPLICA_COUNT);
    }

    StrongKeyMetadata withLossAcceptedAt(Epoch epoch) {
        return new StrongKeyMetadata(replicaCount, disks, epoch, fencingFloor);
    }

    public StrongKeyMetadata withFencingFloorAtLeast(long floor) {
        return new StrongKeyMetadata(
                replicaCount, disks, lossAcceptedAt, Math.max(fencingFloor, floor));
    }

    /**
     * Records which members become primaries of which partitions, and drops the disks of former
     * members.
     */
    StrongKeyMetadata afterMembershipChange(Membership before, Membership next) {
        if (!isInUse() || before.epoch().equals(next.epoch())) {
            return this;
        }
        Topology from = before.topology();
        Topology to = next.topology();
        SortedMap<NodeId, SortedMap<PartitionId, Epoch>> primarySince = new TreeMap<>();
        for (PartitionId partition : next.ring().partitioner().all()) {
            List<NodeId> previousPrimaries = primaries(from, partition);
            for (NodeId member : primaries(to, partition)) {
                RegisteredDisk disk = disks.get(member);
                Epoch recordedEpoch = disk == null ? null : disk.primarySince().get(partition);
                Epoch becamePrimaryAt =
                        previousPrimaries.contains(member) ? recordedEpoch : next.epoch();
                if (becamePrimaryAt != null) {
                    primarySince
                            .computeIfAbsent(member, _ -> new TreeMap<>())
                            .put(partition, becamePrimaryAt);
                }
            }
        }
        SortedMap<NodeId, RegisteredDisk> remainingDisks = new TreeMap<>(disks);
        remainingDisks.keySet().removeAll(next.formerMembers());
        remainingDisks.replaceAll((member, disk) ->
                new RegisteredDisk(
                        disk.id(),
                        disk.replacedAt(),
                        primarySince.getOrDefault(member, new TreeMap<>())));
        return new StrongKeyMetadata(replicaCount, remainingDisks, lossAcceptedAt, fencingFloor);
    }

    private List<NodeId> primaries(Topology topology, PartitionId partition) {
        return topology.writePreferenceLists(partition, replicaCount).stream()
                .flatMap(list -> list.primaries().stream())
                .toList();
    }
}

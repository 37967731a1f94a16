package coterie.replication.membership.metadata;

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
 * @param copies the number of primaries of each key, or 0 until every member supports strong keys
 * @param disks the registered disks; members register them after the first client request for a
 *     strong key
 * @param lossAcceptedAt the epoch that began when an operator last accepted a loss, or null
 */
public record StrongKeyMetadata(
        int copies, SortedMap<NodeId, RegisteredDisk> disks, @Nullable Epoch lossAcceptedAt) {

    /** The copies where nobody asks for more. */
    public static final int DEFAULT_COPIES = 3;

    /** Of a cluster that has agreed on nothing about them. */
    static final StrongKeyMetadata NONE = new StrongKeyMetadata(0, new TreeMap<>(), null);

    public StrongKeyMetadata {
        disks = Collections.unmodifiableSortedMap(new TreeMap<>(disks));
    }

    /** Whether the number of copies is set. */
    public boolean hasCopies() {
        return copies > 0;
    }

    /** Whether there may be strong keys; until then no change of the ring waits for them. */
    public boolean areInUse() {
        return !disks.isEmpty();
    }

    /** The copies are agreed on once, since majorities by two numbers need not meet. */
    StrongKeyMetadata withCopies(int wished) {
        return hasCopies() ? this : new StrongKeyMetadata(wished, disks, lossAcceptedAt);
    }

    StrongKeyMetadata withDisk(NodeId member, RegisteredDisk disk) {
        SortedMap<NodeId, RegisteredDisk> changed = new TreeMap<>(disks);
        changed.put(member, disk);
        return new StrongKeyMetadata(copies, changed, lossAcceptedAt).withCopies(DEFAULT_COPIES);
    }

    StrongKeyMetadata withLossAcceptedAt(Epoch epoch) {
        return new StrongKeyMetadata(copies, disks, epoch);
    }

    /** Notes who comes into which list with the next membership, and forgets who has gone. */
    StrongKeyMetadata passing(Membership before, Membership next) {
        if (!areInUse() || before.epoch().equals(next.epoch())) {
            return this;
        }
        Topology from = before.topology();
        Topology to = next.topology();
        SortedMap<NodeId, SortedMap<PartitionId, Epoch>> arrivals = new TreeMap<>();
        for (PartitionId partition : next.ring().partitioner().all()) {
            List<NodeId> earlier = primaries(from, partition);
            for (NodeId member : primaries(to, partition)) {
                RegisteredDisk disk = disks.get(member);
                Epoch known = disk == null ? null : disk.arrivals().get(partition);
                Epoch arrival = earlier.contains(member) ? known : next.epoch();
                if (arrival != null) {
                    arrivals.computeIfAbsent(member, _ -> new TreeMap<>()).put(partition, arrival);
                }
            }
        }
        SortedMap<NodeId, RegisteredDisk> kept = new TreeMap<>(disks);
        kept.keySet().removeAll(next.former());
        kept.replaceAll((member, disk) ->
                new RegisteredDisk(
                        disk.id(),
                        disk.replacedAt(),
                        arrivals.getOrDefault(member, new TreeMap<>())));
        return new StrongKeyMetadata(copies, kept, lossAcceptedAt);
    }

    private List<NodeId> primaries(Topology topology, PartitionId partition) {
        return topology.writeLists(partition, copies).stream()
                .flatMap(list -> list.primaries().stream())
                .toList();
    }
}

package coterie.ring;

import java.util.List;

/** Looks up which member of a ring owns which partition. */
final class Ownership {

    private Ownership() {}

    /** Returns the member that owns the partition in the oldest region. */
    static NodeId owner(Ring ring, PartitionId partition) {
        return ring.owners().get(partition.value());
    }

    /** Returns the node's partitions in ascending order. */
    static List<PartitionId> partitionsOwnedBy(Ring ring, NodeId node) {
        List<NodeId> owners =
                ring.owners(ring.member(node).map(Member::region).orElse(Member.HOME_REGION));
        return ring.partitioner().all().stream()
                .filter(partition -> owners.get(partition.value()).equals(node))
                .toList();
    }
}

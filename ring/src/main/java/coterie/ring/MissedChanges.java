package coterie.ring;

import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The members without which ring changes have continued, and what follows from that.
 *
 * <p>Such a member is no primary of a moved partition for any N up to {@code maxN}, so those
 * records have moved as in any change. A record with a larger N, which only a request can choose,
 * may be on that member alone, or the member may have become its primary without having it. No read
 * with such an N can prove anything until the member has compared the partition with all replicas.
 *
 * @param skipped the members that the change in progress does not wait for
 * @param uncompared for each member, the partitions whose replicas have changed without it
 * @param maxN the largest N that is unaffected
 */
public record MissedChanges(
        SortedSet<NodeId> skipped, SortedMap<NodeId, Set<PartitionId>> uncompared, int maxN) {

    public static final MissedChanges NONE =
            new MissedChanges(new TreeSet<>(), new TreeMap<>(), Replicas.MAX_COUNT);

    public MissedChanges {
        skipped = Collections.unmodifiableSortedSet(new TreeSet<>(skipped));
        SortedMap<NodeId, Set<PartitionId>> copy = new TreeMap<>();
        uncompared.forEach((member, partitions) -> {
            if (!partitions.isEmpty()) {
                copy.put(member, Collections.unmodifiableSortedSet(new TreeSet<>(partitions)));
            }
        });
        uncompared = Collections.unmodifiableSortedMap(copy);
        maxN = copy.isEmpty() ? Replicas.MAX_COUNT : maxN;
    }

    /**
     * The members that a change cannot do without: the old and new primaries, for N up to this one,
     * of each partition in which one of those positions changes.
     */
    public static SortedSet<NodeId> primariesOfMovedPartitions(Ring before, Ring after, int n) {
        SortedSet<NodeId> primaries = new TreeSet<>();
        for (PartitionId partition : before.partitioner().all()) {
            List<NodeId> from = before.replicas(partition).nodes(n);
            List<NodeId> to = after.replicas(partition).nodes(n);
            if (!from.equals(to)) {
                primaries.addAll(from);
                primaries.addAll(to);
            }
        }
        return primaries;
    }

    /** The members because of which a read with this N may miss a write. */
    public List<NodeId> membersAffecting(PartitionId partition, int n) {
        return n <= maxN
                ? List.of()
                : uncompared.keySet().stream()
                        .filter(member -> uncomparedOn(member).contains(partition))
                        .toList();
    }

    /** Like {@link #membersAffecting(PartitionId, int)}, for any partition. */
    public List<NodeId> membersAffecting(int n) {
        return n <= maxN ? List.of() : List.copyOf(uncompared.keySet());
    }

    public Set<PartitionId> uncomparedOn(NodeId member) {
        return uncompared.getOrDefault(member, Set.of());
    }

    MissedChanges skipping(Collection<NodeId> members, Ring before, Ring after, int largestN) {
        SortedMap<NodeId, Set<PartitionId>> next = new TreeMap<>(uncompared);
        for (NodeId member : members) {
            Set<PartitionId> partitions = new TreeSet<>(uncomparedOn(member));
            for (PartitionId partition : before.partitioner().all()) {
                List<NodeId> from = before.replicas(partition).nodes();
                List<NodeId> to = after.replicas(partition).nodes();
                if (!from.equals(to) && (from.contains(member) || to.contains(member))) {
                    partitions.add(partition);
                }
            }
            next.put(member, partitions);
        }
        SortedSet<NodeId> allSkipped = new TreeSet<>(skipped);
        allSkipped.addAll(members);
        return new MissedChanges(allSkipped, next, Math.min(maxN, largestN));
    }

    /** The next change waits for all members again. */
    MissedChanges afterChange() {
        return new MissedChanges(new TreeSet<>(), uncompared, maxN);
    }

    MissedChanges compared(NodeId member, Set<PartitionId> partitions) {
        SortedMap<NodeId, Set<PartitionId>> next = new TreeMap<>(uncompared);
        Set<PartitionId> remaining = new TreeSet<>(uncomparedOn(member));
        remaining.removeAll(partitions);
        next.put(member, remaining);
        return new MissedChanges(skipped, next, maxN);
    }

    MissedChanges without(Set<NodeId> formerMembers) {
        SortedMap<NodeId, Set<PartitionId>> next = new TreeMap<>(uncompared);
        next.keySet().removeAll(formerMembers);
        return new MissedChanges(skipped, next, maxN);
    }
}

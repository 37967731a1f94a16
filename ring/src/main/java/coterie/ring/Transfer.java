package coterie.ring;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * A copy of a partition from one node to another that a ring change requires.
 *
 * @param partition the partition to copy
 * @param from a primary of the partition in the old ring; the departing one, if there is one
 * @param to a primary of the partition in the new ring that was not one before
 */
public record Transfer(PartitionId partition, NodeId from, NodeId to) {

    /**
     * Returns the transfers that copy each partition to its {@code n} primaries in each region of
     * the new ring, ordered by partition. A new region is filled from the oldest.
     *
     * @throws IllegalArgumentException if the rings differ in partition count, or {@code n} is
     *     below 1
     */
    public static List<Transfer> between(Ring before, Ring after, int n) {
        if (!before.partitioner().equals(after.partitioner())) {
            throw new IllegalArgumentException(
                    "the rings must have equal partition counts, but have "
                            + before.partitioner().partitions()
                            + " and "
                            + after.partitioner().partitions()
                            + " partitions");
        }
        if (n < 1) {
            throw new IllegalArgumentException("n " + n + " is below 1");
        }
        List<Transfer> transfers = new ArrayList<>();
        for (PartitionId partition : before.partitioner().all()) {
            for (String region : after.regions()) {
                PreferenceList oldList = before.localPreferenceList(partition, n, region);
                PreferenceList newList = after.localPreferenceList(partition, n, region);
                Deque<NodeId> departing = new ArrayDeque<>(oldList.primaries());
                departing.removeIf(newList::isPrimary);
                for (NodeId newPrimary : newList.primaries()) {
                    if (!oldList.isPrimary(newPrimary)) {
                        NodeId from =
                                departing.isEmpty()
                                        ? oldList.primaries().getFirst()
                                        : departing.removeFirst();
                        transfers.add(new Transfer(partition, from, newPrimary));
                    }
                }
            }
        }
        return List.copyOf(transfers);
    }
}

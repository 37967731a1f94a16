package coterie.ring;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The rings that route requests in one epoch: one ring normally, and two during a ring change.
 *
 * <p>Reads use one ring. Writes use both, and need W acknowledgements from the primaries of each. A
 * read on either ring therefore intersects every acknowledged write.
 *
 * @param readRing the ring for reads and writes
 * @param extraWriteRing the second ring for writes, with the same partitions and epoch, or null
 */
public record Topology(Ring readRing, @Nullable Ring extraWriteRing) {

    /**
     * @throws IllegalArgumentException where the two rings are of different partitions or epochs
     */
    public Topology {
        if (extraWriteRing != null
                && (!extraWriteRing.partitioner().equals(readRing.partitioner())
                        || !extraWriteRing.epoch().equals(readRing.epoch()))) {
            throw new IllegalArgumentException(
                    readRing + " and " + extraWriteRing + " have no epoch in common");
        }
    }

    /** Of a cluster where nothing changes. */
    public static Topology singleRing(Ring ring) {
        return new Topology(ring, null);
    }

    /** The number of this topology. */
    public Epoch epoch() {
        return readRing.epoch();
    }

    /** Whether the cluster passes from one ring to another. */
    public boolean isChanging() {
        return extraWriteRing != null;
    }

    /**
     * The preference lists of which a write needs its quorum, each: one, or two where the primaries
     * differ.
     *
     * @param n how many are primaries, at least 1; all where there are fewer
     */
    public List<PreferenceList> writePreferenceLists(PartitionId partition, int n) {
        PreferenceList first = readRing.preferenceList(partition, n);
        if (extraWriteRing == null) {
            return List.of(first);
        }
        PreferenceList second = extraWriteRing.preferenceList(partition, n);
        return first.primaries().equals(second.primaries())
                ? List.of(first)
                : List.of(first, second);
    }

    /**
     * Whether the node may own partitions by every ring: it neither comes nor goes with a change in
     * progress.
     */
    public boolean isActiveInAllRings(NodeId node) {
        return canOwnPartitions(readRing, node)
                && (extraWriteRing == null || canOwnPartitions(extraWriteRing, node));
    }

    private static boolean canOwnPartitions(Ring ring, NodeId node) {
        return ring.member(node).map(Member::canOwnPartitions).orElse(false);
    }

    /** Whether the node is a member by any of the rings. */
    public boolean hasMember(NodeId node) {
        return readRing.member(node).isPresent()
                || (extraWriteRing != null && extraWriteRing.member(node).isPresent());
    }
}

package coterie.ring;

import java.util.List;
import java.util.stream.Stream;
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
     * @throws IllegalArgumentException if the rings differ in partition count or epoch
     */
    public Topology {
        if (extraWriteRing != null
                && (!extraWriteRing.partitioner().equals(readRing.partitioner())
                        || !extraWriteRing.epoch().equals(readRing.epoch()))) {
            throw new IllegalArgumentException(
                    readRing + " and " + extraWriteRing + " differ in epoch or partition count");
        }
    }

    /** Returns the topology of a cluster with no ring change in progress. */
    public static Topology singleRing(Ring ring) {
        return new Topology(ring, null);
    }

    public Epoch epoch() {
        return readRing.epoch();
    }

    /** Whether a ring change is in progress. */
    public boolean isChanging() {
        return extraWriteRing != null;
    }

    /**
     * Returns the preference lists in each of which a write must reach its quorum. There are two if
     * the rings have different primaries, and otherwise one.
     *
     * @param n the number of primaries, at least 1; it is capped at the number of nodes
     */
    public List<PreferenceList> writePreferenceLists(PartitionId partition, int n) {
        PreferenceList first = readRing.preferenceList(partition, n);
        return extraWriteRing == null
                ? List.of(first)
                : distinct(first, extraWriteRing.preferenceList(partition, n));
    }

    /** Like {@link #writePreferenceLists}, with the local lists of a region. */
    public List<PreferenceList> localWritePreferenceLists(
            PartitionId partition, int n, String region) {
        PreferenceList first = readRing.localPreferenceList(partition, n, region);
        return extraWriteRing == null
                ? List.of(first)
                : distinct(first, extraWriteRing.localPreferenceList(partition, n, region));
    }

    private static List<PreferenceList> distinct(PreferenceList first, PreferenceList second) {
        return first.primaries().equals(second.primaries())
                ? List.of(first)
                : List.of(first, second);
    }

    /** Returns the nodes that store the records with this N in any ring and any region. */
    public List<NodeId> writeReplicas(PartitionId partition, int n) {
        List<NodeId> current = readRing.replicas(partition).nodes(n);
        return extraWriteRing == null
                ? current
                : Stream.concat(
                                current.stream(),
                                extraWriteRing.replicas(partition).nodes(n).stream())
                        .distinct()
                        .toList();
    }

    /** Whether any ring has several regions. */
    public boolean hasSeveralRegions() {
        return readRing.hasSeveralRegions()
                || (extraWriteRing != null && extraWriteRing.hasSeveralRegions());
    }

    /**
     * Whether the node can own partitions in every ring, so it is not joining, leaving or a
     * standby.
     */
    public boolean isActiveInAllRings(NodeId node) {
        return canOwnPartitions(readRing, node)
                && (extraWriteRing == null || canOwnPartitions(extraWriteRing, node));
    }

    private static boolean canOwnPartitions(Ring ring, NodeId node) {
        return ring.member(node).map(Member::canOwnPartitions).orElse(false);
    }

    /** Whether the node is a member of either ring. */
    public boolean hasMember(NodeId node) {
        return readRing.member(node).isPresent()
                || (extraWriteRing != null && extraWriteRing.member(node).isPresent());
    }
}

package coterie.ring;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The rings that route requests in one epoch: one ring normally, and two during a ring change.
 *
 * <p>Reads use one ring. Writes use both, and need W acknowledgements from the primaries of each. A
 * read on either ring therefore intersects every acknowledged write.
 *
 * @param reads the ring for reads and writes
 * @param also the second ring for writes, with the same partitions and epoch, or null
 */
public record Topology(Ring reads, @Nullable Ring also) {

    /**
     * @throws IllegalArgumentException where the two rings are of different partitions or epochs
     */
    public Topology {
        if (also != null
                && (!also.partitioner().equals(reads.partitioner())
                        || !also.epoch().equals(reads.epoch()))) {
            throw new IllegalArgumentException(reads + " and " + also + " have no epoch in common");
        }
    }

    /** Of a cluster where nothing changes. */
    public static Topology settled(Ring ring) {
        return new Topology(ring, null);
    }

    /** The number of this topology. */
    public Epoch epoch() {
        return reads.epoch();
    }

    /** Whether the cluster passes from one ring to another. */
    public boolean isChanging() {
        return also != null;
    }

    /**
     * The preference lists of which a write needs its quorum, each: one, or two where the primaries
     * differ.
     *
     * @param n how many are primaries, at least 1; all where there are fewer
     */
    public List<PreferenceList> writeLists(PartitionId partition, int n) {
        PreferenceList first = reads.preferenceList(partition, n);
        if (also == null) {
            return List.of(first);
        }
        PreferenceList second = also.preferenceList(partition, n);
        return first.primaries().equals(second.primaries())
                ? List.of(first)
                : List.of(first, second);
    }

    /**
     * Whether the node may own partitions by every ring: it neither comes nor goes with a change in
     * progress.
     */
    public boolean isSettledMember(NodeId node) {
        return claims(reads, node) && (also == null || claims(also, node));
    }

    private static boolean claims(Ring ring, NodeId node) {
        return ring.member(node).map(Member::claims).orElse(false);
    }

    /** Whether the node is a member by any of the rings. */
    public boolean hasMember(NodeId node) {
        return reads.member(node).isPresent() || (also != null && also.member(node).isPresent());
    }
}

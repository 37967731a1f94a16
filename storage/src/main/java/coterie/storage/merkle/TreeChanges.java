package coterie.storage.merkle;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The changes of a shard's trees and segments since the previous checkpoint.
 *
 * @param hasAllBoundaries see {@link CollectionSegments#hasAllBoundaries}
 */
public record TreeChanges(
        List<Leaves> leaves,
        List<Segment> segments,
        List<Key> removedBoundaries,
        boolean hasAllBoundaries) {

    /** The changed leaves of a partition, and a snapshot of only those. */
    public record Leaves(PartitionId partition, BitSet changed, TreeSnapshot snapshot) {}

    /** The segment that ends at a boundary. Its sum is null if it is unknown. */
    public record Segment(Key end, @Nullable SegmentSum sum) {}

    /** The number of changed leaves and segments. */
    public long size() {
        return leaves.stream().mapToLong(part -> part.changed().cardinality()).sum()
                + segments.size()
                + removedBoundaries.size();
    }
}

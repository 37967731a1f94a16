package coterie.storage.merkle;

import coterie.ring.HashRange;
import coterie.ring.Key;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A request for digests of the ranges between boundaries of {@link CollectionSegments}. */
public sealed interface SegmentQuery {
    /** The maximum number of ranges in a query or its result. */
    int MAX_RANGES = 16;

    /** Includes only records with this replica count or more. */
    int minReplicaCount();

    /**
     * Divides some keys into ranges with equally many segments.
     *
     * @param from the least boundary to use, or null for the start of the hashes
     * @param to the greatest boundary to use, or null for their end
     */
    record Divide(int minReplicaCount, HashRange hashes, @Nullable Key from, @Nullable Key to)
            implements SegmentQuery {}

    /** Asks for the ranges that another replica has chosen. */
    record Between(int minReplicaCount, List<Key> boundaries) implements SegmentQuery {}

    /**
     * Adjacent ranges, each after one boundary and up to the next.
     *
     * @param digests one for each range, or null where it is unknown
     * @param isDivisible for {@link Divide}, whether a range has several segments
     */
    record Result(
            List<Key> boundaries, List<@Nullable VersionDigest> digests, boolean isDivisible) {}
}

package coterie.ring;

import java.util.List;
import java.util.stream.IntStream;

/**
 * The index of a partition on the ring, counted clockwise from 0.
 *
 * @param value 0 to {@value Partitioner#MAX_PARTITIONS} minus 1
 */
public record PartitionId(int value) implements Comparable<PartitionId> {

    /** All possible ids, preallocated so that finding a key's partition does not allocate. */
    private static final List<PartitionId> ALL =
            IntStream.range(0, Partitioner.MAX_PARTITIONS).mapToObj(PartitionId::new).toList();

    /**
     * @throws IllegalArgumentException if the value is out of range
     */
    public PartitionId {
        if (value < 0 || value >= Partitioner.MAX_PARTITIONS) {
            throw new IllegalArgumentException(
                    "partition " + value + " is not in 0 to " + (Partitioner.MAX_PARTITIONS - 1));
        }
    }

    /**
     * Returns the cached instance for this index.
     *
     * @throws IndexOutOfBoundsException if the value is out of range
     */
    public static PartitionId of(int value) {
        return ALL.get(value);
    }

    /** Returns the ids from 0 to {@code count - 1}, in order. */
    static List<PartitionId> first(int count) {
        return ALL.subList(0, count);
    }

    @Override
    public int compareTo(PartitionId other) {
        return Integer.compare(value, other.value);
    }

    @Override
    public String toString() {
        return Integer.toString(value);
    }
}

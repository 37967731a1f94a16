package coterie.ring;

import java.util.List;

/**
 * Divides the hash space into equal partitions. The top bits of a key's hash select its partition.
 * The number of partitions is fixed at bootstrap.
 *
 * @param partitions the number of partitions, a power of two from 1 to {@value #MAX_PARTITIONS}
 */
public record Partitioner(int partitions) {

    public static final int MAX_PARTITIONS = 4_096;

    /**
     * @throws IllegalArgumentException if the count is out of range or not a power of two
     */
    public Partitioner {
        if (partitions < 1 || partitions > MAX_PARTITIONS || Integer.bitCount(partitions) != 1) {
            throw new IllegalArgumentException(
                    "partitions "
                            + partitions
                            + " is not a power of two from 1 to "
                            + MAX_PARTITIONS);
        }
    }

    public PartitionId of(Key key) {
        return of(key.hash());
    }

    /** The partition of a hash: ⌊hash · partitions / 2⁶⁴⌋, its top bits. */
    public PartitionId of(long hash) {
        return PartitionId.of((int) Math.unsignedMultiplyHigh(hash, partitions));
    }

    /** All partitions, clockwise from 0. */
    public List<PartitionId> all() {
        return PartitionId.first(partitions);
    }

    /** Returns the range of hashes that the partition covers. */
    public HashRange range(PartitionId partition) {
        int bits = Integer.numberOfTrailingZeros(partitions);
        long first = (long) partition.value() << (Long.SIZE - bits);
        return new HashRange(first, first | (-1L >>> bits));
    }
}

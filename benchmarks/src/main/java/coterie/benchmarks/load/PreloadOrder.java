package coterie.benchmarks.load;

import coterie.ring.Partitioner;
import java.util.Arrays;
import java.util.stream.IntStream;

/**
 * The order in which a bucket's keys are preloaded: a few partitions at a time, and by hash within
 * each partition, as nodes store them. Pages that are written together are then adjacent, which
 * reduces disk I/O for millions of keys. It uses only the published hash function.
 */
public final class PreloadOrder {
    /** A group's partitions are loaded concurrently, so that every shard has work. */
    private static final int PARTITIONS_PER_GROUP = 4;

    private static final int INDEX_BITS = 24;

    /** The maximum number of keys. */
    public static final int MAX_KEYS = 1 << INDEX_BITS;

    private static final int GROUP_BITS = 12;

    private final long[] sorted;

    /**
     * @param keys the number of keys, at most {@link #MAX_KEYS}
     * @param partitions the number of partitions in the ring
     */
    public PreloadOrder(String bucket, int keys, int partitions) {
        Partitioner partitioner = new Partitioner(partitions);
        int partitionBits = Integer.numberOfTrailingZeros(partitions);
        // Each key's sort value packs its group, its hash within the partition, and its index.
        sorted =
                IntStream.range(0, keys)
                        .parallel()
                        .mapToLong(index -> {
                            long hash = RequestEncoder.key(bucket, index).hash();
                            long group = partitioner.of(hash).value() / PARTITIONS_PER_GROUP;
                            long hashInPartition =
                                    hash << partitionBits >>> (GROUP_BITS + INDEX_BITS);
                            return group << (Long.SIZE - GROUP_BITS)
                                    | hashInPartition << INDEX_BITS
                                    | index;
                        })
                        .toArray();
        // Group numbers never use their highest bit,
        // so no value is negative and a signed sort works.
        Arrays.parallelSort(sorted);
    }

    /** Returns the index of the key at this position of the order, counting from 0. */
    public int keyAt(int position) {
        return (int) (sorted[position] & (MAX_KEYS - 1));
    }
}

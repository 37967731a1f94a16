package coterie.benchmarks.growth;

import coterie.benchmarks.load.PreloadOrder;
import coterie.ring.Partitioner;
import java.util.Locale;

/**
 * One value of a {@link GrowthDimension}, with the cluster and the data that are measured for it.
 *
 * @param value the value of the growing variable
 * @param nodes the cluster's size
 * @param contents the stored data
 */
record GrowthPoint(GrowthDimension axis, int value, ClusterSize nodes, BucketContents contents) {
    private static final int MAX_NODES = 16;
    private static final int MAX_SIBLINGS = 100;
    private static final int MAX_VALUE_BYTES = 1 << 20;

    /**
     * The size of a cluster.
     *
     * @param partitions the number of partitions in its ring
     */
    record ClusterSize(int count, int partitions) {
        static final ClusterSize THREE_NODES = new ClusterSize(3, 64);

        /**
         * @throws IllegalArgumentException if the number of nodes or of partitions is invalid
         */
        ClusterSize {
            requireRange("nodes", 3, count, MAX_NODES);
            Partitioner _ = new Partitioner(partitions);
        }
    }

    /**
     * The size of the data in a bucket.
     *
     * @param siblings the number of siblings of each key
     * @param valueBytes the length of each sibling
     */
    record BucketContents(int keys, int siblings, int valueBytes) {
        static final int SMALL_VALUE_BYTES = 100;
        static final int FEW_KEYS = 1_000;

        /**
         * @throws IllegalArgumentException if a size exceeds the limits of the nodes or of the
         *     preloader
         */
        BucketContents {
            requireRange("keys", 1, keys, PreloadOrder.MAX_KEYS);
            requireRange("siblings", 1, siblings, MAX_SIBLINGS);
            requireRange("bytes", 1, valueBytes, MAX_VALUE_BYTES);
        }

        /** Returns contents in which each key has one small value. */
        static BucketContents of(int keys) {
            return new BucketContents(keys, 1, SMALL_VALUE_BYTES);
        }
    }

    private static void requireRange(String name, int min, int actual, int max) {
        if (actual < min || actual > max) {
            throw new IllegalArgumentException(
                    String.format(
                            Locale.ROOT,
                            "%,d %s: must be from %,d to %,d",
                            actual,
                            name,
                            min,
                            max));
        }
    }

    /** The bucket that holds the contents. */
    String bucket() {
        return axis.label() + "-" + value;
    }
}

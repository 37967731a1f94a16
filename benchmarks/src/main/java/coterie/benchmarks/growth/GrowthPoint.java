package coterie.benchmarks.growth;

import coterie.benchmarks.load.PreloadOrder;
import coterie.ring.Partitioner;
import java.util.Locale;

/**
 * One value of an {@link GrowthDimension}, with the cluster and the data that are measured for it.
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
         * @throws IllegalArgumentException where there are fewer than replicas, or no such number
         *     of partitions
         */
        ClusterSize {
            requireRange("nodes", 3, count, MAX_NODES);
            Partitioner _ = new Partitioner(partitions);
        }
    }

    /**
     * The size of the data in a bucket.
     *
     * @param siblings of each key
     * @param valueBytes length of each sibling
     */
    record BucketContents(int keys, int siblings, int valueBytes) {
        static final int SMALL_VALUE_BYTES = 100;
        static final int FEW_KEYS = 1_000;

        /**
         * @throws IllegalArgumentException where nodes would reject it, or it cannot be loaded
         */
        BucketContents {
            requireRange("keys", 1, keys, PreloadOrder.MAX_KEYS);
            requireRange("siblings", 1, siblings, MAX_SIBLINGS);
            requireRange("bytes", 1, valueBytes, MAX_VALUE_BYTES);
        }

        /** So many keys, each with one small value. */
        static BucketContents of(int keys) {
            return new BucketContents(keys, 1, SMALL_VALUE_BYTES);
        }
    }

    private static void requireRange(String name, int min, int actual, int max) {
        if (actual < min || actual > max) {
            throw new IllegalArgumentException(
                    String.format(
                            Locale.ROOT,
                            "%,d %s: %,d to %,d can be measured",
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

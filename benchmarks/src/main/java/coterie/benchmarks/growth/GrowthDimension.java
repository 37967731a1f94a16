package coterie.benchmarks.growth;

import coterie.benchmarks.growth.GrowthPoint.BucketContents;
import coterie.benchmarks.growth.GrowthPoint.ClusterSize;
import java.util.List;
import java.util.Locale;

/** The variable that a growth benchmark increases while everything else stays fixed. */
enum GrowthDimension {
    /** The number of keys, each with a value of 100 bytes. */
    KEYS("keys", 100_000) {
        @Override
        List<Integer> defaultValues(boolean isShort) {
            return isShort
                    ? List.of(10_000, 100_000, 300_000)
                    : List.of(10_000, 100_000, 1_000_000, 10_000_000);
        }

        @Override
        GrowthPoint pointAt(int keys) {
            return new GrowthPoint(this, keys, ClusterSize.THREE_NODES, BucketContents.of(keys));
        }

        // Points cannot share a cluster,
        // because the depth of a B+ tree depends on the keys of all buckets.
        @Override
        boolean needsClusterPerPoint() {
            return true;
        }
    },

    /** The number of siblings of each key, of 100 bytes each. */
    SIBLINGS("siblings", 1) {
        @Override
        List<Integer> defaultValues(boolean isShort) {
            return isShort ? List.of(1, 10, 100) : List.of(1, 2, 5, 10, 20, 50, 100);
        }

        @Override
        GrowthPoint pointAt(int siblings) {
            return new GrowthPoint(
                    this,
                    siblings,
                    ClusterSize.THREE_NODES,
                    new BucketContents(
                            BucketContents.FEW_KEYS, siblings, BucketContents.SMALL_VALUE_BYTES));
        }
    },

    /** The length of a value. */
    BYTES("bytes", 100) {
        @Override
        List<Integer> defaultValues(boolean isShort) {
            return isShort
                    ? List.of(100, 4 * KIB, 64 * KIB)
                    : List.of(100, KIB, 4 * KIB, 16 * KIB, 64 * KIB, 256 * KIB);
        }

        @Override
        GrowthPoint pointAt(int bytes) {
            return new GrowthPoint(
                    this,
                    bytes,
                    ClusterSize.THREE_NODES,
                    new BucketContents(BucketContents.FEW_KEYS, 1, bytes));
        }
    },

    /** The number of nodes, all in one process. Each key always has three replicas. */
    NODES("nodes", 3) {
        @Override
        List<Integer> defaultValues(boolean isShort) {
            return isShort ? List.of(3, 9) : List.of(3, 5, 7, 9);
        }

        @Override
        GrowthPoint pointAt(int nodes) {
            return new GrowthPoint(
                    this,
                    nodes,
                    new ClusterSize(nodes, ClusterSize.THREE_NODES.partitions()),
                    BucketContents.of(MANY_KEYS));
        }

        @Override
        boolean needsClusterPerPoint() {
            return true;
        }
    },

    /** The number of partitions in the ring. */
    PARTITIONS("partitions", 64) {
        @Override
        List<Integer> defaultValues(boolean isShort) {
            return isShort ? List.of(64, 4_096) : List.of(64, 256, 1_024, 4_096);
        }

        @Override
        GrowthPoint pointAt(int partitions) {
            return new GrowthPoint(
                    this,
                    partitions,
                    new ClusterSize(ClusterSize.THREE_NODES.count(), partitions),
                    BucketContents.of(MANY_KEYS));
        }

        @Override
        boolean needsClusterPerPoint() {
            return true;
        }
    };

    private static final int KIB = 1024;
    private static final int MANY_KEYS = 100_000;

    private final String unit;
    private final int baselineValue;

    GrowthDimension(String unit, int baselineValue) {
        this.unit = unit;
        this.baselineValue = baselineValue;
    }

    /** Returns the values that are measured by default, in ascending order. */
    abstract List<Integer> defaultValues(boolean isShort);

    /** Returns the cluster size and data to measure for this value of the variable. */
    abstract GrowthPoint pointAt(int value);

    boolean needsClusterPerPoint() {
        return false;
    }

    /** Returns the unit of the values, for axis labels and table headings. */
    String unit() {
        return unit;
    }

    /**
     * Returns the baseline value for ratios. It applies only if it is among the measured values.
     */
    int baselineValue() {
        return baselineValue;
    }

    /** Returns the title of this dimension's table and chart. */
    String title() {
        return switch (this) {
            case KEYS -> "Number of keys, of 100 bytes each";
            case SIBLINGS -> "Siblings per key, of 100 bytes each";
            case BYTES -> "Value size in bytes";
            case NODES -> "Number of nodes, 100,000 keys, constant clients per node";
            case PARTITIONS -> "Number of partitions, 100,000 keys";
        };
    }

    /** Returns the name on the command line. */
    String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}

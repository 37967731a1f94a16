package coterie.benchmarks.growth;

import coterie.benchmarks.growth.GrowthPoint.BucketContents;
import coterie.benchmarks.growth.GrowthPoint.ClusterSize;
import java.util.List;
import java.util.Locale;

/** The variable that a growth benchmark increases while everything else stays fixed. */
enum GrowthDimension {
    /** Of 100 bytes each. */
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

        // The depth of the trees on disk is that of everything that is in them.
        @Override
        boolean needsClusterPerPoint() {
            return true;
        }
    },

    /** Values of a key that are kept side by side, of 100 bytes each. */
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

    /** Nodes in one process, the number of replicas staying at three. */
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

    /** Into which the ring is cut. */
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

    /** Those that are measured where nobody chooses, from the least. */
    abstract List<Integer> defaultValues(boolean isShort);

    /** All that is measured where this has grown so far. */
    abstract GrowthPoint pointAt(int value);

    /** Whether each point of it needs nodes of its own. */
    boolean needsClusterPerPoint() {
        return false;
    }

    /** Of what there are so many. */
    String unit() {
        return unit;
    }

    /** The value that others are compared with, where it is among those measured. */
    int baselineValue() {
        return baselineValue;
    }

    /** The heading of its table. */
    String title() {
        return switch (this) {
            case KEYS -> "Number of keys, of 100 bytes each";
            case SIBLINGS -> "Siblings of a key, of 100 bytes each";
            case BYTES -> "Bytes of a value";
            case NODES -> "Number of nodes, 100,000 keys, as many clients for each node";
            case PARTITIONS -> "Number of partitions, 100,000 keys";
        };
    }

    /** As it is chosen on the command line. */
    String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}

package coterie.storage.merkle;

import coterie.ring.HashRange;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;

/**
 * The geometry of a Merkle tree: a partition's hashes are divided into equal leaf ranges. The root
 * is level 0, and the nodes of a level are indexed from the left.
 *
 * <p>The base levels depend only on the number of partitions. Each replica adds levels below them
 * as its partition grows. A node covers the same hashes at any depth of its tree, so two replicas
 * can compare all the levels that both have.
 *
 * @param partitioner defines the hash range of each partition
 * @param splits the number of added levels
 */
public record TreeShape(Partitioner partitioner, int splits) {

    /** The number of children of an inner node in the base levels. */
    public static final int FAN_OUT = 16;

    /**
     * The number of children of a leaf that was split. With more, each new leaf would cover so few
     * records that its memory would be wasted.
     */
    public static final int SPLIT_FAN_OUT = 4;

    /** The maximum number of leaves in a tree without splits. */
    public static final int MAX_BASE_LEAVES = 4_096;

    /**
     * The limit on added levels, which gives enough leaves for a billion records in a partition.
     */
    public static final int MAX_SPLITS = 6;

    static final int SPLIT_BITS = 2;

    public static final int MAX_LEAVES = MAX_BASE_LEAVES << (SPLIT_BITS * MAX_SPLITS);

    private static final int LEVEL_BITS = 4;

    /** Up to this partition count, each tree has 4,096 base leaves. Above it, each has 256. */
    private static final int MAX_PARTITIONS_WITH_DEEP_TREES = 256;

    private static final int DEEP_BASE_DEPTH = 3;
    private static final int SHALLOW_BASE_DEPTH = 2;

    /** The shape with which every tree starts. */
    public TreeShape(Partitioner partitioner) {
        this(partitioner, 0);
    }

    public TreeShape withSplits(int newSplits) {
        return new TreeShape(partitioner, newSplits);
    }

    /**
     * The smallest shape with at least {@code minLeaves} leaves, or the largest shape if none has
     * enough.
     */
    public TreeShape withMinLeaves(long minLeaves) {
        TreeShape shape = withSplits(0);
        while (shape.leafCount() < minLeaves && shape.splits < MAX_SPLITS) {
            shape = withSplits(shape.splits + 1);
        }
        return shape;
    }

    /** The last level that every replica has. */
    public int baseDepth() {
        return partitioner.partitions() <= MAX_PARTITIONS_WITH_DEEP_TREES
                ? DEEP_BASE_DEPTH
                : SHALLOW_BASE_DEPTH;
    }

    /** The level of the leaves. */
    public int depth() {
        return baseDepth() + splits;
    }

    /** How many bits of a hash select a node of the level. */
    int hashBitsAt(int level) {
        int base = Math.min(level, baseDepth());
        return LEVEL_BITS * base + SPLIT_BITS * (level - base);
    }

    /** How many nodes a level has. */
    public int width(int level) {
        return 1 << hashBitsAt(level);
    }

    /** How many children a node of the level has. */
    public int fanOut(int level) {
        return level < depth() ? width(level + 1) / width(level) : 0;
    }

    public LeafSpan allLeaves() {
        return new LeafSpan(splits, 0, leafCount() - 1);
    }

    /** Whether some replica's tree can have these leaves. */
    public boolean isValidAtSomeDepth(LeafSpan span) {
        return span.last() < withSplits(span.splits()).leafCount();
    }

    /** Whether some replica's tree can have this node. */
    public boolean isValidAtSomeDepth(int level, int index) {
        return withSplits(MAX_SPLITS).contains(level, index);
    }

    /** How many leaves a partition has. */
    public int leafCount() {
        return width(depth());
    }

    /** Whether this tree has the node. Coordinates from a peer must be validated. */
    public boolean contains(int level, int index) {
        return level >= 0 && level <= depth() && index >= 0 && index < width(level);
    }

    /**
     * The leaf of a key's hash within its partition, selected by the bits that follow the partition
     * bits.
     */
    public int leafOf(long hash) {
        int partitionBits = Integer.numberOfTrailingZeros(partitioner.partitions());
        return (int) ((hash << partitionBits) >>> (Long.SIZE - hashBitsAt(depth())));
    }

    /** The hash range of the leaves, which may belong to a tree of another depth. */
    public HashRange range(PartitionId partition, LeafSpan span) {
        TreeShape spanShape = withSplits(span.splits());
        return new HashRange(
                spanShape.range(partition, spanShape.depth(), span.first()).first(),
                spanShape.range(partition, spanShape.depth(), span.last()).last());
    }

    /**
     * The hash range of a node.
     *
     * @throws IllegalArgumentException if there is no such node
     */
    public HashRange range(PartitionId partition, int level, int index) {
        if (!contains(level, index)) {
            throw new IllegalArgumentException(
                    "the tree has no node " + index + " on level " + level);
        }
        HashRange partitionRange = partitioner.range(partition);
        int bits = hashBitsAt(level);
        long width = ((partitionRange.last() - partitionRange.first()) >>> bits) + 1;
        // With a single partition, the root's width of 2⁶⁴ overflows to 0, and the sums below still
        // wrap to the right result.
        long first = partitionRange.first() + index * width;
        return new HashRange(first, first + (width - 1));
    }
}

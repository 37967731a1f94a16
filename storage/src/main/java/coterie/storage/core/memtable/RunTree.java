package coterie.storage.core.memtable;

import coterie.storage.merkle.VersionDigest;
import coterie.storage.scan.KeyRange;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Consecutive rows of deleted keys, as an immutable treap of blocks with subtree totals. Splitting
 * and joining take logarithmic time. A block cannot be split, so a split inside one discards it.
 * Null is the empty tree.
 */
public final class RunTree {

    public static final int BLOCK_ROWS = 64;

    /** The estimated heap size of a node, excluding the bytes of its keys. */
    private static final int NODE_BYTES = 256;

    /**
     * A summary of all rows from {@code first} to {@code last}, inclusive.
     *
     * @param rows includes rows without a tombstone, such as the memtable's marks of purged keys
     * @param priority a random number, which balances the tree
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    public record Block(
            byte[] first,
            byte[] last,
            long rows,
            long tombstones,
            VersionDigest digest,
            int priority) {

        public Block followedBy(Block next) {
            return new Block(
                    first,
                    next.last,
                    rows + next.rows,
                    tombstones + next.tombstones,
                    digest.plus(next.digest),
                    priority);
        }
    }

    private final @Nullable RunTree left;
    private final Block block;
    private final @Nullable RunTree right;
    private final Block total;
    private final long heapBytes;

    private RunTree(@Nullable RunTree left, Block block, @Nullable RunTree right) {
        this.left = left;
        this.block = block;
        this.right = right;
        Block withLeft = left == null ? block : left.total.followedBy(block);
        this.total = right == null ? withLeft : withLeft.followedBy(right.total);
        this.heapBytes =
                heapBytes(left)
                        + heapBytes(right)
                        + NODE_BYTES
                        + block.first.length
                        + block.last.length;
    }

    public static RunTree of(Block block) {
        return new RunTree(null, block, null);
    }

    public Block total() {
        return total;
    }

    static long heapBytes(@Nullable RunTree tree) {
        return tree == null ? 0 : tree.heapBytes;
    }

    /** Returns the blocks that lie entirely before the key. */
    static @Nullable RunTree before(@Nullable RunTree tree, byte[] key) {
        if (tree == null || Arrays.compareUnsigned(tree.total.last, key) < 0) {
            return tree;
        }
        return Arrays.compareUnsigned(tree.block.last, key) < 0
                ? new RunTree(tree.left, tree.block, before(tree.right, key))
                : before(tree.left, key);
    }

    /** Returns the blocks that lie entirely at or after the key. */
    static @Nullable RunTree from(@Nullable RunTree tree, byte[] key) {
        if (tree == null || Arrays.compareUnsigned(tree.total.first, key) >= 0) {
            return tree;
        }
        return Arrays.compareUnsigned(tree.block.first, key) >= 0
                ? new RunTree(from(tree.left, key), tree.block, tree.right)
                : from(tree.right, key);
    }

    /** Returns the blocks that lie entirely after the key. */
    static @Nullable RunTree after(@Nullable RunTree tree, byte[] key) {
        return from(tree, KeyRange.successor(key));
    }

    /** Returns the first blocks, or the last ones in reverse, with at most this many tombstones. */
    public @Nullable RunTree limit(long tombstones, boolean reverse) {
        if (total.tombstones <= tombstones) {
            return this;
        }
        return reverse
                ? after(this, blockOfTombstone(total.tombstones - 1 - tombstones).last)
                : before(this, blockOfTombstone(tombstones).first);
    }

    private Block blockOfTombstone(long index) {
        long start = left == null ? 0 : left.total.tombstones;
        long end = start + block.tombstones;
        if (index < start) {
            return Objects.requireNonNull(left).blockOfTombstone(index);
        }
        return index < end ? block : Objects.requireNonNull(right).blockOfTombstone(index - end);
    }

    /**
     * Appends the rows that directly follow. Small blocks at the seam are merged, because a queue
     * that is polled after each delete would otherwise need a block for each key.
     */
    public RunTree followedBy(RunTree next) {
        Block last = lastBlock();
        Block first = next.firstBlock();
        if (last.rows + first.rows > BLOCK_ROWS) {
            return Objects.requireNonNull(join(this, next));
        }
        RunTree head = join(before(this, last.first), of(last.followedBy(first)));
        return Objects.requireNonNull(join(head, after(next, first.last)));
    }

    private Block firstBlock() {
        return left == null ? block : left.firstBlock();
    }

    private Block lastBlock() {
        return right == null ? block : right.lastBlock();
    }

    private static @Nullable RunTree join(@Nullable RunTree low, @Nullable RunTree high) {
        if (low == null || high == null) {
            return low == null ? high : low;
        }
        return low.block.priority >= high.block.priority
                ? new RunTree(low.left, low.block, join(low.right, high))
                : new RunTree(join(low, high.left), high.block, high.right);
    }

    /** Saves memory by turning each subtree of at most {@code blockRows} rows into one block. */
    static @Nullable RunTree coarsen(@Nullable RunTree tree, long blockRows) {
        if (tree == null) {
            return null;
        }
        return tree.total.rows <= blockRows
                ? of(tree.total)
                : new RunTree(
                        coarsen(tree.left, blockRows), tree.block, coarsen(tree.right, blockRows));
    }
}

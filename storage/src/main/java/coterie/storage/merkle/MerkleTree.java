package coterie.storage.merkle;

import java.util.Arrays;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * An incremental Merkle tree over a set of records, divided by ranges of the key hash. A node's
 * digest is the sum of its records' digests, and thus of its children's. Changing a record adds a
 * difference to each node from its leaf to the root, without rehashing.
 *
 * <p>Memory is allocated on demand, {@value #GROUP_SIZE} adjacent nodes at a time: none for an
 * empty tree, and 74 KiB for a full tree with 4,096 leaves. Not thread-safe.
 */
final class MerkleTree {

    private static final int GROUP_SIZE = 16;
    private static final long[] EMPTY_GROUP = new long[2 * GROUP_SIZE];

    private final TreeShape shape;

    /** Indexed by level and group. A group holds the high and low halves of its nodes' digests. */
    private final long[][] @Nullable [] levels;

    MerkleTree(TreeShape shape) {
        this.shape = shape;
        this.levels = new long[shape.depth() + 1][][];
        for (int level = 0; level < levels.length; level++) {
            levels[level] = new long[Math.ceilDiv(shape.width(level), GROUP_SIZE)][];
        }
    }

    /** Adds a digest to a leaf and all its ancestors. */
    void add(int leaf, VersionDigest digest) {
        int leafBits = shape.hashBitsAt(shape.depth());
        for (int level = 0; level < levels.length; level++) {
            int index = leaf >>> (leafBits - shape.hashBitsAt(level));
            long[] group = levels[level][index / GROUP_SIZE];
            if (group == null) {
                group = new long[2 * GROUP_SIZE];
                levels[level][index / GROUP_SIZE] = group;
            }
            int offset = 2 * (index % GROUP_SIZE);
            group[offset] += digest.high();
            group[offset + 1] += digest.low();
            if (group[offset] == 0 && Arrays.equals(group, EMPTY_GROUP)) {
                levels[level][index / GROUP_SIZE] = null;
            }
        }
    }

    VersionDigest digest(int level, int index) {
        long[] group = levels[level][index / GROUP_SIZE];
        int offset = 2 * (index % GROUP_SIZE);
        return group == null
                ? VersionDigest.NONE
                : new VersionDigest(group[offset], group[offset + 1]);
    }

    /** Appends the leaves that are neither empty nor excluded. */
    void copyLeaves(int replicaCount, BitSet excluded, PackedDigests target) {
        for (int first = 0; first < shape.leafCount(); first += GROUP_SIZE) {
            long[] group = levels[shape.depth()][first / GROUP_SIZE];
            for (int i = 0; group != null && i < GROUP_SIZE; i++) {
                if ((group[2 * i] | group[2 * i + 1]) != 0 && !excluded.get(first + i)) {
                    target.append(replicaCount, first + i, group[2 * i], group[2 * i + 1]);
                }
            }
        }
    }

    /** Resets a leaf to the empty digest, and updates its ancestors. */
    void clear(int leaf) {
        add(leaf, VersionDigest.NONE.minus(digest(shape.depth(), leaf)));
    }
}

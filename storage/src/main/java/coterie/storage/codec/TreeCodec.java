package coterie.storage.codec;

import coterie.storage.binary.ChecksumFrame;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.merkle.TreeShape;
import coterie.storage.merkle.TreeSnapshot;
import coterie.storage.merkle.TreeSnapshot.LeafDigest;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.StoredRecord;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * Encodes and decodes a partition's saved Merkle trees, in format 1. There is one tree for each
 * replica count. Only the leaves are stored, because the inner nodes are their sums.
 *
 * <pre>
 * u8      format, 1
 * u32     CRC-32C of all that follows
 * u64     number of the commit that the trees reflect
 * varint  number of leaves in each tree
 * varint  number of runs of untrusted leaves, then for each run:
 *   varint, varint        distance from the end of the previous run, length
 * varint  number of non-empty leaves, then for each, by replica count and index:
 *   u8, varint, u64, u64  replica count, leaf index, digest
 * </pre>
 */
public final class TreeCodec {

    public static final int FORMAT = 1;

    private static final int MIN_RUN_BYTES = 2;
    private static final int MIN_LEAF_BYTES = 2 + 2 * Long.BYTES;

    private TreeCodec() {}

    /**
     * A snapshot of the trees, with the commit that it reflects.
     *
     * @param commit the number of the shard's commit
     */
    public record TreesAtCommit(long commit, TreeSnapshot image) {}

    public static void encode(Output out, TreesAtCommit trees) {
        int frame = ChecksumFrame.begin(out, FORMAT);
        out.u64(trees.commit());
        encodeSnapshot(out, trees.image());
        ChecksumFrame.end(out, frame);
    }

    static void encodeSnapshot(Output out, TreeSnapshot image) {
        out.varint(image.leafCount());
        encodeRuns(out, image.untrustedLeaves());
        out.varint(image.digests().size());
        for (LeafDigest leaf : image.digests()) {
            out.u8(leaf.replicaCount());
            out.varint(leaf.leaf());
            out.u64(leaf.digest().high());
            out.u64(leaf.digest().low());
        }
    }

    static void encodeRuns(Output out, BitSet leaves) {
        List<int[]> runs = new ArrayList<>();
        int end = 0;
        for (int first = leaves.nextSetBit(0); first >= 0; first = leaves.nextSetBit(end)) {
            int previousEnd = end;
            end = leaves.nextClearBit(first);
            runs.add(new int[] {first - previousEnd, end - first});
        }
        out.varint(runs.size());
        for (int[] run : runs) {
            out.varint(run[0]);
            out.varint(run[1]);
        }
    }

    /**
     * Decodes the remaining bytes of a big-endian buffer, and leaves its position unchanged.
     *
     * @throws MalformedException if the checksum is wrong, the format is unknown, or the contents
     *     are invalid
     */
    public static TreesAtCommit decode(ByteBuffer buffer) throws MalformedException {
        Input in = ChecksumFrame.open(buffer, FORMAT, "a row of saved Merkle trees");
        long commit = in.u64();
        TreeSnapshot image = decodeSnapshot(in);
        if (in.remaining() > 0) {
            throw new MalformedException(
                    "saved Merkle trees have " + in.remaining() + " trailing bytes");
        }
        return new TreesAtCommit(commit, image);
    }

    static TreeSnapshot decodeSnapshot(Input in) throws MalformedException {
        int leafCount = requireAtMost(TreeShape.MAX_LEAVES, in.varint());
        BitSet untrusted = decodeRuns(in, leafCount);
        return new TreeSnapshot(leafCount, untrusted, decodeLeaves(in, leafCount, untrusted));
    }

    private static int requireAtMost(int max, long number) throws MalformedException {
        if (number < 0 || number > max) {
            throw new MalformedException(
                    Long.toUnsignedString(number)
                            + " exceeds the maximum leaf index or count of "
                            + max);
        }
        return (int) number;
    }

    static BitSet decodeRuns(Input in, int leafCount) throws MalformedException {
        BitSet set = new BitSet();
        int end = 0;
        for (int remainingRuns = in.count(MIN_RUN_BYTES); remainingRuns > 0; remainingRuns--) {
            int first = end + requireAtMost(leafCount - end, in.varint());
            int length = requireAtMost(leafCount - first, in.varint());
            if (length == 0 || (first == end && end > 0)) {
                throw new MalformedException(
                        "a run of untrusted leaves is empty or adjacent to the previous run");
            }
            end = first + length;
            set.set(first, end);
        }
        return set;
    }

    private static List<LeafDigest> decodeLeaves(Input in, int leafCount, BitSet untrusted)
            throws MalformedException {
        int count = in.count(MIN_LEAF_BYTES);
        List<LeafDigest> digests = new ArrayList<>(count);
        int previousSortKey = -1;
        for (int i = 0; i < count; i++) {
            int replicaCount = in.u8();
            int leaf = requireAtMost(leafCount - 1, in.varint());
            VersionDigest digest = new VersionDigest(in.u64(), in.u64());
            int sortKey = replicaCount * leafCount + leaf;
            boolean isValid =
                    replicaCount >= 1
                            && replicaCount <= StoredRecord.MAX_REPLICA_COUNT
                            && sortKey > previousSortKey
                            && !untrusted.get(leaf)
                            && !digest.isNone();
            if (!isValid) {
                throw new MalformedException(
                        "invalid leaf " + leaf + " in the tree for replica count " + replicaCount);
            }
            digests.add(new LeafDigest(replicaCount, leaf, digest));
            previousSortKey = sortKey;
        }
        return digests;
    }
}

package coterie.storage.lmdb;

import coterie.storage.core.CorruptShardException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** A branch or leaf page of an LMDB file, whose layout has been validated. */
final class LmdbPage {

    static final int HEADER_BYTES = 16;
    static final int BRANCH = 1;
    static final int LEAF = 2;
    static final int OVERFLOW = 4;
    static final int META = 8;

    /** A node's flag: its value is in overflow pages. */
    static final int LARGE_VALUE = 1;

    /** A node's flag: its value describes a table. */
    static final int TABLE = 2;

    static final int NODE_HEADER_BYTES = 8;
    private static final int MAX_KEY_BYTES = 511;

    private final long number;
    private final ByteBuffer bytes;
    private final int[] offsets;

    /**
     * LMDB leaves no space between nodes, so a wrong count, offset or length shows as a gap or an
     * overlap.
     */
    LmdbPage(long number, ByteBuffer bytes, boolean isLeaf) {
        this.number = number;
        this.bytes = bytes;
        requireHeader(number, bytes, isLeaf ? LEAF : BRANCH);
        int offsetsEnd = bytes.getChar(12);
        long end = bytes.getChar(14);
        require(
                offsetsEnd > HEADER_BYTES
                        && offsetsEnd % 2 == 0
                        && offsetsEnd <= end
                        && end <= bytes.limit(),
                "has an invalid number of rows");
        offsets = new int[(offsetsEnd - HEADER_BYTES) / 2];
        Arrays.setAll(offsets, i -> bytes.getChar(HEADER_BYTES + 2 * i));
        int[] ascending = offsets.clone();
        Arrays.sort(ascending);
        for (int offset : ascending) {
            require(
                    offset == end
                            && offset + NODE_HEADER_BYTES <= bytes.limit()
                            && bytes.getChar(offset + 6) <= MAX_KEY_BYTES,
                    "has missing or overlapping rows");
            end += NODE_HEADER_BYTES + bytes.getChar(offset + 6);
            if (isLeaf) {
                end +=
                        bytes.getChar(offset + 4) == LARGE_VALUE
                                ? Long.BYTES
                                : Integer.toUnsignedLong(bytes.getInt(offset));
            }
            end += end % 2;
        }
        require(end == bytes.limit(), "has missing or overlapping rows");
    }

    static void requireHeader(long number, ByteBuffer bytes, int type) {
        if (bytes.getLong(0) != number || bytes.getChar(10) != type) {
            throw new CorruptShardException("page " + number + " has a wrong number or type");
        }
    }

    void require(boolean condition, String problem) {
        if (!condition) {
            throw new CorruptShardException("page " + number + " " + problem);
        }
    }

    int size() {
        return offsets.length;
    }

    byte[] key(int node) {
        byte[] key = new byte[bytes.getChar(offsets[node] + 6)];
        bytes.get(offsets[node] + NODE_HEADER_BYTES, key);
        return key;
    }

    int flags(int node) {
        return bytes.getChar(offsets[node] + 4);
    }

    long valueBytes(int node) {
        return Integer.toUnsignedLong(bytes.getInt(offsets[node]));
    }

    /** A branch stores the number of a child in the place of the flags and the value's length. */
    long child(int node) {
        return (long) flags(node) << Integer.SIZE | valueBytes(node);
    }

    /** The value, or the number of its first overflow page. */
    ByteBuffer inlineValue(int node) {
        int start = offsets[node] + NODE_HEADER_BYTES + bytes.getChar(offsets[node] + 6);
        return bytes.slice(start, flags(node) == LARGE_VALUE ? Long.BYTES : (int) valueBytes(node))
                .order(bytes.order());
    }
}

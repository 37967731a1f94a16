package coterie.storage.lmdb.page;

import coterie.storage.core.tables.CorruptShardException;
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
     * Validates a page's layout, and throws if it is invalid. LMDB leaves no space between nodes,
     * so a wrong count, offset or length shows as a gap or an overlap.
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
            end += nodeBytes(bytes, offset, isLeaf);
        }
        require(end == bytes.limit(), "has missing or overlapping rows");
    }

    static long nodeBytes(ByteBuffer page, int offset, boolean isLeaf) {
        long length = NODE_HEADER_BYTES + (long) page.getChar(offset + 6);
        if (isLeaf) {
            length +=
                    page.getChar(offset + 4) == LARGE_VALUE
                            ? Long.BYTES
                            : Integer.toUnsignedLong(page.getInt(offset));
        }
        return length + (length & 1);
    }

    /**
     * Returns the bytes of a page's nodes, after checking that they lie in the page and add up to
     * what its header says. That is cheaper than the constructor's check, and enough to keep LMDB
     * within the page.
     */
    static long usedBytes(long number, ByteBuffer page, boolean isLeaf) {
        int offsetsEnd = page.getChar(12);
        int start = page.getChar(14);
        boolean isValid = offsetsEnd % 2 == 0 && offsetsEnd <= start && start <= page.limit();
        long sum = 0;
        for (int at = HEADER_BYTES; isValid && at < offsetsEnd; at += 2) {
            int offset = page.getChar(at);
            long length =
                    offset + NODE_HEADER_BYTES <= page.limit()
                            ? nodeBytes(page, offset, isLeaf)
                            : NODE_HEADER_BYTES;
            isValid =
                    offset >= start
                            && offset + length <= page.limit()
                            && (!isLeaf || page.getChar(offset + 4) <= LARGE_VALUE);
            sum += length;
        }
        if (!isValid || start + sum != page.limit()) {
            throw new CorruptShardException("page " + number + " has missing or overlapping rows");
        }
        return sum;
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

    int keyOffset(int node) {
        return offsets[node] + NODE_HEADER_BYTES;
    }

    byte[] key(int node) {
        byte[] key = new byte[bytes.getChar(offsets[node] + 6)];
        bytes.get(keyOffset(node), key);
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

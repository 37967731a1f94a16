package coterie.storage.lmdb;

import static coterie.storage.lmdb.LmdbPage.HEADER_BYTES;
import static coterie.storage.lmdb.LmdbPage.NODE_HEADER_BYTES;

import coterie.storage.ShardTable;
import coterie.storage.core.CorruptShardException;
import coterie.storage.core.WouldBlockException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One search of an LMDB B+ tree that touches only pages in memory, which LMDB's own search cannot
 * guarantee. At a page that is absent or invalid, it throws a {@link WouldBlockException}, which
 * leaves the search to LMDB on another thread.
 */
final class TreeSearch {

    private static final int MAX_DEPTH = 32;
    private static final ByteBuffer EMPTY = ByteBuffer.allocateDirect(0);

    /** Tells whether memory can be read without the disk. The address is that of a page. */
    interface Residency {
        boolean contains(long address, long bytes);
    }

    private final PinnedCommit commit;
    private final Residency residency;
    private final ShardTable table;
    private final byte[] key;

    private ByteBuffer page = EMPTY;

    /** The offset of the current node in its page. See {@link LmdbPage} for the layout. */
    private int node;

    /** The root of the subtree that follows the current page. */
    private long nextSubtree = PinnedCommit.NO_PAGE;

    TreeSearch(PinnedCommit commit, Residency residency, ShardTable table, byte[] key) {
        this.commit = commit;
        this.residency = residency;
        this.table = table;
        this.key = key;
    }

    /** Returns the key's value, or null. */
    @Nullable ByteBuffer get() {
        return descend(root()) && compareWithKey() == 0 ? value() : null;
    }

    /** Moves to the first row at or after the key, and returns false if there is none. */
    boolean seek() {
        return descend(root()) || descend(nextSubtree);
    }

    private long root() {
        return Objects.requireNonNull(commit.roots().get(table));
    }

    /** Returns false if all rows of the key's leaf are before the key. */
    private boolean descend(long root) {
        if (root == PinnedCommit.NO_PAGE) {
            return false;
        }
        long number = root;
        for (int depth = 0; ; depth++) {
            page = read(number, commit.pageBytes()).order(ByteOrder.nativeOrder());
            int size = (page.getChar(12) - HEADER_BYTES) / 2;
            require(
                    depth < MAX_DEPTH
                            && page.getLong(0) == number
                            && size > 0
                            && page.getChar(12) <= page.limit());
            if (page.getChar(10) == LmdbPage.LEAF) {
                int index = firstNode(0, size, true);
                moveTo(Math.min(index, size - 1));
                return index < size;
            }
            require(page.getChar(10) == LmdbPage.BRANCH);
            // The first node of a branch has no key.
            int next = firstNode(1, size, false);
            nextSubtree = next < size ? child(next) : nextSubtree;
            number = child(next - 1);
        }
    }

    /** The index of the first node after the key, or at it if {@code mayEqual}. */
    private int firstNode(int from, int size, boolean mayEqual) {
        int low = from;
        int high = size;
        while (low < high) {
            int middle = (low + high) >>> 1;
            moveTo(middle);
            int order = compareWithKey();
            if (order > 0 || (order == 0 && mayEqual)) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }

    private void moveTo(int index) {
        node = page.getChar(HEADER_BYTES + 2 * index);
        require(node + NODE_HEADER_BYTES <= page.limit() && keyEnd() <= page.limit());
    }

    private int compareWithKey() {
        int length = keyBytes();
        for (int i = 0; i < Math.min(length, key.length); i++) {
            int order = Byte.compareUnsigned(page.get(node + NODE_HEADER_BYTES + i), key[i]);
            if (order != 0) {
                return order;
            }
        }
        return length - key.length;
    }

    private int flags() {
        return page.getChar(node + 4);
    }

    private int keyBytes() {
        return page.getChar(node + 6);
    }

    private int keyEnd() {
        return node + NODE_HEADER_BYTES + keyBytes();
    }

    private long child(int index) {
        moveTo(index);
        return (long) flags() << Integer.SIZE | Integer.toUnsignedLong(page.getInt(node));
    }

    ByteBuffer key() {
        return page.slice(node + NODE_HEADER_BYTES, keyBytes());
    }

    ByteBuffer value() {
        int length = page.getInt(node);
        require(length >= 0 && length < PinnedCommit.WINDOW_BYTES - HEADER_BYTES);
        if (flags() == 0) {
            require(keyEnd() + length <= page.limit());
            return page.slice(keyEnd(), length);
        }
        require(flags() == LmdbPage.LARGE_VALUE && keyEnd() + Long.BYTES <= page.limit());
        return read(page.getLong(keyEnd()), HEADER_BYTES + length).slice(HEADER_BYTES, length);
    }

    private ByteBuffer read(long number, int bytes) {
        long offset = number * commit.pageBytes();
        require(
                number >= 0
                        && number
                                <= Math.floorDiv(
                                        commit.pages().byteSize() - bytes, commit.pageBytes()));
        if (!residency.contains(commit.pages().address() + offset, bytes)) {
            throw new WouldBlockException(view -> RowPages.loadRow(view, table, key));
        }
        return commit.slice(offset, bytes);
    }

    private void require(boolean condition) {
        if (!condition) {
            throw new WouldBlockException(view -> {
                RowPages.loadRow(view, table, key);
                throw new CorruptShardException("a page is invalid, so only LMDB can search it");
            });
        }
    }
}

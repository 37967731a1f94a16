package coterie.storage.lmdb.page;

import static coterie.storage.lmdb.page.LmdbPage.HEADER_BYTES;
import static coterie.storage.lmdb.page.LmdbPage.NODE_HEADER_BYTES;

import coterie.storage.core.tables.CorruptShardException;
import coterie.storage.core.tables.SortedTables;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.jspecify.annotations.Nullable;

/**
 * Reads an LMDB B+ tree, and announces each page before it touches it. LMDB's own cursors would
 * crash the process at an unreadable page, and at some invalid ones. This one throws a {@link
 * CorruptShardException}.
 */
public final class TreeCursor implements SortedTables.Cursor {

    private static final ByteBuffer EMPTY = ByteBuffer.allocateDirect(0);
    private static final byte[] START = {};
    private static final VarHandle LONGS =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);
    private static final boolean IS_BIG_ENDIAN = ByteOrder.nativeOrder() == ByteOrder.BIG_ENDIAN;

    public interface Residency {
        /**
         * Makes sure that a range, which begins at a page boundary, can be read without waiting for
         * the disk. It either loads the range or throws.
         */
        void require(long address, int bytes);

        /** Begins to load memory that a scan will need. */
        default void request(long address, int bytes) {}

        default @Nullable ReadAhead readAhead() {
            return null;
        }
    }

    /** A branch page on the way to the current leaf, and the child that leads there. */
    record Branch(@Nullable Branch parent, long number, int index, int size, int depth) {
        Branch beforeFirstChild() {
            return at(-1);
        }

        Branch at(int child) {
            return new Branch(parent, number, child, size, depth);
        }

        /** Whether the other leads to the next child in the whole tree. */
        boolean precedes(Branch other) {
            return number == other.number
                    ? index + 1 == other.index
                    : index == size - 1
                            && other.index == 0
                            && parent != null
                            && other.parent != null
                            && parent.precedes(other.parent);
        }
    }

    private final MappedPages pages;
    private final Residency residency;
    private final long root;
    private final @Nullable ReadAhead readAhead;

    private @Nullable Branch parent;
    private ByteBuffer page = EMPTY;
    private long number = MappedPages.NO_PAGE;
    private int size;
    private int index;

    /** The offset of the current node in its page. See {@link LmdbPage} for the layout. */
    private int node;

    private int keyBytes;

    /** The direction of the step to the current row, or 0 after a search or a read of its value. */
    private int lastStep;

    TreeCursor(MappedPages pages, Residency residency, long root) {
        this(pages, residency, root, residency.readAhead());
    }

    private TreeCursor(
            MappedPages pages, Residency residency, long root, @Nullable ReadAhead readAhead) {
        this.readAhead = readAhead;
        this.pages = pages;
        this.residency = residency;
        this.root = root;
    }

    /** Returns the key's value, or null. */
    public @Nullable ByteBuffer get(byte[] key) {
        return find(key) ? value() : null;
    }

    /** Moves to the leaf to which the key belongs, and returns whether it has the key. */
    public boolean find(byte[] key) {
        if (root == MappedPages.NO_PAGE) {
            index = 0;
            return false;
        }
        lastStep = 0;
        if (size == 0 || compare(size - 1, key) < 0 || compare(0, key) > 0) {
            Branch previous = parent;
            long previousLeaf = number;
            parent = null;
            enter(root);
            while (!isLeaf()) {
                // The first node of a branch has no key.
                enterChild(firstNode(1, key, false) - 1);
            }
            // Searches for ascending keys, such as those for a scan's checksums, move from leaf to
            // leaf like a scan. Let them read ahead too.
            if (readAhead != null
                    && previous != null
                    && parent != null
                    && previous.precedes(parent)) {
                readAhead.onNextLeaf(this, previousLeaf, 1);
            }
        }
        index = firstNode(0, key, true);
        return index < size && compare(index, key) == 0;
    }

    @Override
    public boolean seek(byte[] key) {
        return find(key) || index < size || enterNextLeaf(1);
    }

    @Override
    public boolean seekBefore(byte[] key) {
        var _ = find(key);
        return previous();
    }

    @Override
    public boolean next() {
        return size == 0 ? seek(START) : step(1);
    }

    @Override
    public boolean previous() {
        return step(-1);
    }

    private boolean step(int direction) {
        index = Math.clamp((long) index + direction, -1, size);
        lastStep = direction;
        if (index < 0 || index == size) {
            return enterNextLeaf(direction);
        }
        moveTo(index);
        return true;
    }

    private boolean enterNextLeaf(int direction) {
        long previousLeaf = number;
        boolean exists = leave(parent, direction);
        if (exists && readAhead != null) {
            readAhead.onNextLeaf(this, previousLeaf, direction);
        }
        return exists;
    }

    /** Requests the leaves after the first {@code skipped} beside this one, up to a distance. */
    void requestLeaves(int direction, int skipped, int distance) {
        TreeCursor scout = new TreeCursor(pages, residency, root, null);
        long first = 0;
        int count = 0;
        try {
            Branch branch = parent;
            for (int i = 0;
                    i < distance && (branch = scout.beside(branch, direction)) != null;
                    i++) {
                if (i >= skipped) {
                    long leaf = scout.childOf(branch);
                    if (leaf != first + count && leaf != first - 1) {
                        request(first, count * pages.pageBytes());
                        count = 0;
                    }
                    first = count++ == 0 ? leaf : Math.min(first, leaf);
                }
            }
        } catch (CorruptShardException _) {
            // Stop reading ahead. The scan reports the corruption, if it gets that far.
        }
        request(first, count * pages.pageBytes());
    }

    /** Returns the branch that leads to the next page of the same level, without reading that. */
    private @Nullable Branch beside(@Nullable Branch branch, int direction) {
        if (branch == null) {
            return null;
        }
        int sibling = branch.index() + direction;
        if (sibling >= 0 && sibling < branch.size()) {
            return branch.at(sibling);
        }
        Branch above = beside(branch.parent(), direction);
        if (above == null) {
            return null;
        }
        Branch afterwards = beside(above, direction);
        if (afterwards != null) {
            request(childOf(afterwards), pages.pageBytes());
        }
        enter(childOf(above));
        return new Branch(above, number, direction > 0 ? 0 : size - 1, size, branch.depth());
    }

    private long childOf(Branch branch) {
        if (number != branch.number()) {
            enter(branch.number());
        }
        return child(branch.index());
    }

    /**
     * Requests the large values of the following rows, apart from their first {@code skipped}
     * pages. Returns the number of pages that are then requested.
     *
     * @param leaves how many further leaves may be searched for such values
     */
    int requestValues(int direction, int skipped, int maxPages, int leaves) {
        TreeCursor scout = new TreeCursor(pages, residency, root, null);
        int count = 0;
        try {
            scout.enter(number);
            scout.parent = parent;
            scout.index = index;
            for (int crossed = 0; count < maxPages; ) {
                boolean isAtEdge = scout.index == (direction > 0 ? scout.size - 1 : 0);
                if ((isAtEdge && crossed++ >= leaves) || !scout.step(direction)) {
                    break;
                }
                if (scout.flags() != 0) {
                    int bytes = HEADER_BYTES + scout.valueBytes();
                    if (count >= skipped) {
                        request(scout.firstOverflowPage(), bytes);
                    }
                    count += Math.ceilDiv(bytes, pages.pageBytes());
                }
            }
        } catch (CorruptShardException _) {
            // Stop reading ahead. The scan reports the corruption, if it gets that far.
        }
        return count;
    }

    private void request(long first, int bytes) {
        if (bytes > 0 && pages.contains(first, bytes)) {
            residency.request(pages.addressOf(first), bytes);
        }
    }

    /**
     * Moves to the nearest row outside the branch's child, and returns false if there is none.
     *
     * @param direction 1 or -1
     */
    boolean leave(@Nullable Branch from, int direction) {
        for (Branch branch = from; branch != null; branch = branch.parent()) {
            int sibling = branch.index() + direction;
            if (sibling >= 0 && sibling < branch.size()) {
                parent = branch.parent();
                enter(branch.number());
                for (index = sibling; !isLeaf(); index = direction > 0 ? 0 : size - 1) {
                    enterChild(index);
                }
                moveTo(index);
                return true;
            }
        }
        return false;
    }

    @Nullable Branch parent() {
        return parent;
    }

    /** The number of the current leaf, or {@link MappedPages#NO_PAGE}. */
    long leaf() {
        return number;
    }

    private void enterChild(int child) {
        int depth = parent == null ? 1 : parent.depth() + 1;
        require(page.getChar(10) == LmdbPage.BRANCH && depth < PageValidator.MAX_DEPTH);
        parent = new Branch(parent, number, child, size, depth);
        enter(child(child));
    }

    private long child(int position) {
        moveTo(position);
        return (long) flags() << Integer.SIZE | Integer.toUnsignedLong(page.getInt(node));
    }

    private void enter(long next) {
        page = read(next, pages.pageBytes());
        number = next;
        size = (page.getChar(12) - HEADER_BYTES) / 2;
        require(page.getLong(0) == number && size > 0 && page.getChar(12) <= page.limit());
    }

    private boolean isLeaf() {
        return page.getChar(10) == LmdbPage.LEAF;
    }

    /** The index of the first node after the key, or at it if {@code mayEqual}. */
    private int firstNode(int from, byte[] key, boolean mayEqual) {
        int low = from;
        int high = size;
        while (low < high) {
            int middle = (low + high) >>> 1;
            int order = compare(middle, key);
            if (order > 0 || (order == 0 && mayEqual)) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }

    private void moveTo(int position) {
        node = page.getChar(HEADER_BYTES + 2 * position);
        require(node + NODE_HEADER_BYTES <= page.limit());
        keyBytes = page.getChar(node + 6);
        require(keyEnd() <= page.limit());
    }

    /** Moves to a node, and compares its key with the given one. */
    private int compare(int position, byte[] key) {
        moveTo(position);
        int length = keyBytes;
        int common = Math.min(length, key.length);
        int i = 0;
        for (; i + Long.BYTES <= common; i += Long.BYTES) {
            long stored = page.getLong(node + NODE_HEADER_BYTES + i);
            int order =
                    Long.compareUnsigned(
                            IS_BIG_ENDIAN ? stored : Long.reverseBytes(stored),
                            (long) LONGS.get(key, i));
            if (order != 0) {
                return order;
            }
        }
        for (; i < common; i++) {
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

    private int keyEnd() {
        return node + NODE_HEADER_BYTES + keyBytes;
    }

    /** The space that the current row takes in its leaf. */
    long rowBytes() {
        return LmdbPage.nodeBytes(page, node, true);
    }

    @Override
    public ByteBuffer key() {
        return page.slice(node + NODE_HEADER_BYTES, keyBytes);
    }

    @Override
    public ByteBuffer value() {
        int length = valueBytes();
        if (flags() == 0) {
            require(keyEnd() + length <= page.limit());
            return page.slice(keyEnd(), length);
        }
        return overflowPages(length).slice(HEADER_BYTES, length);
    }

    private int valueBytes() {
        int length = page.getInt(node);
        require(length >= 0 && length < MappedPages.WINDOW_BYTES - HEADER_BYTES);
        return length;
    }

    private long firstOverflowPage() {
        require(flags() == LmdbPage.LARGE_VALUE && keyEnd() + Long.BYTES <= page.limit());
        return page.getLong(keyEnd());
    }

    /** Reads as much of the value as LMDB needs to free it. */
    public void readValueHeader() {
        if (flags() != 0) {
            var _ = overflowPages(0);
        }
    }

    /**
     * Reads a large value's pages, and throws if their header is corrupt. When LMDB overwrites such
     * a value, it frees as many pages as the header says, which could include pages in use. The
     * value therefore cannot be repaired in place.
     */
    private ByteBuffer overflowPages(int valueBytes) {
        if (lastStep != 0 && readAhead != null) {
            readAhead.onLargeValue(
                    this, Math.ceilDiv(HEADER_BYTES + valueBytes, pages.pageBytes()), lastStep);
            lastStep = 0;
        }
        long first = firstOverflowPage();
        ByteBuffer bytes = read(first, HEADER_BYTES + valueBytes);
        LmdbPage.requireHeader(first, bytes, LmdbPage.OVERFLOW);
        long claimedBytes = (long) bytes.getInt(12) * pages.pageBytes();
        require(claimedBytes >= bytes.limit() && pages.contains(first, claimedBytes));
        return bytes;
    }

    private ByteBuffer read(long first, int bytes) {
        require(pages.contains(first, bytes));
        residency.require(pages.addressOf(first), bytes);
        return pages.slice(first, bytes);
    }

    private void require(boolean condition) {
        if (!condition) {
            throw new CorruptShardException(
                    "page " + (page.limit() == 0 ? root : number) + " is invalid");
        }
    }

    @Override
    public void close() {}
}

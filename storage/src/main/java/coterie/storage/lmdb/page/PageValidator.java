package coterie.storage.lmdb.page;

import coterie.storage.core.tables.CorruptShardException;
import coterie.storage.scan.ShardTable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ObjIntConsumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Validates the pages of an LMDB file's last commit, and throws a {@link CorruptShardException} at
 * the first invalid one. LMDB trusts its file, and aborts the process on some invalid pages. This
 * class uses plain reads, so that an unreadable sector is an exception too, and not a signal.
 */
public final class PageValidator {

    private static final int MAGIC = 0xBEEFC0DE;
    public static final int META_PAGES = 2;
    static final int FREE_LIST_OFFSET = 40;
    static final int CATALOGUE_OFFSET = 88;
    static final int LAST_PAGE_OFFSET = 136;
    static final int COMMIT_OFFSET = 144;
    static final int TREE_BYTES = 48;
    private static final int INTEGER_KEYS = 8;
    static final int MAX_DEPTH = 32;
    private static final int READ_BYTES = 64 << 10;
    private static final byte[] START = {};

    /** The description of a B+ tree. An empty one has the depth 0. */
    private record Tree(int flags, int depth, long rows, long root) {

        static Tree decode(ByteBuffer bytes, int offset, int expectedFlags) {
            Tree tree =
                    new Tree(
                            bytes.getChar(offset + 4),
                            bytes.getChar(offset + 6),
                            bytes.getLong(offset + 32),
                            bytes.getLong(offset + 40));
            require(
                    tree.flags == expectedFlags
                            && tree.depth <= MAX_DEPTH
                            && (tree.depth == 0) == (tree.root == -1),
                    "a table has an invalid description");
            return tree;
        }
    }

    private final FileChannel file;
    private final int pageBytes;
    private final long lastPage;
    private final Tree freeList;
    private final Map<String, Tree> tables = new HashMap<>();

    /** Sorted, and empty until {@link #checkFreeList}. */
    private long[] freePages = {};

    /** Validates the meta pages and the catalogue of tables. */
    public PageValidator(FileChannel file) {
        this.file = file;
        ByteBuffer first = readMeta(0, 0);
        pageBytes = first.getInt(FREE_LIST_OFFSET);
        require(
                Integer.bitCount(pageBytes) == 1 && pageBytes >= 512 && pageBytes <= 1 << 16,
                "its page size is invalid");
        ByteBuffer second = readMeta(1, pageBytes);
        long lead = second.getLong(COMMIT_OFFSET) - first.getLong(COMMIT_OFFSET);
        ByteBuffer meta = lead > 0 ? second : first;
        require(
                lead >= -1
                        && lead <= 1
                        && meta.getLong(COMMIT_OFFSET) % META_PAGES == meta.getLong(0)
                        && (lead != 0 || meta.getLong(COMMIT_OFFSET) == 0)
                        && second.getInt(FREE_LIST_OFFSET) == pageBytes,
                "its meta pages contradict each other");
        lastPage = meta.getLong(LAST_PAGE_OFFSET);
        freeList = Tree.decode(meta, FREE_LIST_OFFSET, INTEGER_KEYS);
        walkAll(
                Tree.decode(meta, CATALOGUE_OFFSET, 0),
                (page, node) -> {
                    page.require(
                            page.flags(node) == LmdbPage.TABLE
                                    && page.valueBytes(node) == TREE_BYTES,
                            "does not describe tables");
                    tables.put(
                            new String(page.key(node), StandardCharsets.ISO_8859_1)
                                    .replace("\0", ""),
                            Tree.decode(page.inlineValue(node), 0, 0));
                });
        // Accept missing tables, as an older release leaves them, or extra tables from a newer one.
        // Both together mean that a name is corrupt.
        List<String> known = Arrays.stream(ShardTable.values()).map(ShardTable::tableName).toList();
        require(
                known.containsAll(tables.keySet()) || tables.keySet().containsAll(known),
                "a table has a wrong name");
    }

    private ByteBuffer readMeta(int number, long offset) {
        ByteBuffer meta = read(offset, COMMIT_OFFSET + Long.BYTES);
        LmdbPage.requireHeader(number, meta, LmdbPage.META);
        require(
                meta.getInt(LmdbPage.HEADER_BYTES) == MAGIC
                        && meta.getInt(LmdbPage.HEADER_BYTES + Integer.BYTES) == 1,
                "a meta page has an unknown format");
        return meta;
    }

    /** Validates the list of free pages, which LMDB overwrites, and the file's length. */
    public void checkFreeList() throws IOException {
        LongStream.Builder pages = LongStream.builder();
        walkAll(
                freeList,
                (page, node) -> {
                    checkValue(page, node);
                    // Cap the size at what a file of this length can need. If LMDB freed a value
                    // with a corrupt header, the list may claim millions of pages.
                    int bytes = (int) Math.min(page.valueBytes(node), lastPage * Long.BYTES);
                    ByteBuffer list =
                            page.flags(node) == 0
                                    ? page.inlineValue(node)
                                    : read(
                                            page.inlineValue(node).getLong() * pageBytes
                                                    + LmdbPage.HEADER_BYTES,
                                            bytes);
                    long count = list.remaining() < Long.BYTES ? -1 : list.getLong();
                    page.require(
                            count >= 0 && count <= list.remaining() / Long.BYTES,
                            "has an invalid list of free pages");
                    for (long previous = lastPage + 1; count > 0; count--) {
                        long free = list.getLong();
                        page.require(
                                free >= META_PAGES && free < previous,
                                "has an invalid list of free pages");
                        pages.add(free);
                        previous = free;
                    }
                });
        freePages = pages.build().sorted().toArray();
        for (int i = 1; i < freePages.length; i++) {
            require(freePages[i] != freePages[i - 1], "a page is listed as free twice");
        }
        // The file may end before its last page, because LMDB does not write a page that it
        // allocates and frees in one transaction. Any other missing page means truncation.
        for (long page = file.size() / pageBytes; page <= lastPage; page++) {
            require(Arrays.binarySearch(freePages, page) >= 0, "it is truncated");
        }
    }

    /**
     * See {@link coterie.storage.core.tables.SortedTables#checkPages}. An empty key is the table's
     * start.
     */
    public byte @Nullable [] check(ShardTable table, byte[] from, long maxRows, long maxBytes) {
        Tree tree = tables.get(table.tableName());
        return tree == null
                ? null
                : new Walk(tree, from, maxRows, maxBytes, this::checkValue).run();
    }

    private void walkAll(Tree tree, ObjIntConsumer<LmdbPage> visitor) {
        var _ = new Walk(tree, START, Long.MAX_VALUE, Long.MAX_VALUE, visitor).run();
    }

    private void checkValue(LmdbPage page, int node) {
        page.require(page.flags(node) <= LmdbPage.LARGE_VALUE, "has a row of an unknown kind");
        if (page.flags(node) == LmdbPage.LARGE_VALUE) {
            long first = page.inlineValue(node).getLong();
            ByteBuffer header = readPage(first, LmdbPage.HEADER_BYTES);
            LmdbPage.requireHeader(first, header, LmdbPage.OVERFLOW);
            long count = header.getInt(12);
            page.require(
                    count * pageBytes >= LmdbPage.HEADER_BYTES + page.valueBytes(node)
                            && first + count - 1 <= lastPage,
                    "has a value of a wrong length");
            // Read the whole value, so that an unreadable sector is found by this check.
            long end = first * pageBytes + LmdbPage.HEADER_BYTES + page.valueBytes(node);
            for (long offset = first * pageBytes; offset < end; offset += READ_BYTES) {
                var _ = read(offset, (int) Math.min(READ_BYTES, end - offset));
            }
        }
    }

    /**
     * Visits a range of rows, and a leaf on each side, which a cursor or a rebalancing may reach.
     */
    private final class Walk {
        private final Tree tree;
        private final byte[] from;
        private final long maxRows;
        private final ObjIntConsumer<LmdbPage> visitor;
        private long remainingBytes;
        private long rows;
        private byte @Nullable [] next;
        private boolean isDone;

        Walk(
                Tree tree,
                byte[] from,
                long maxRows,
                long maxBytes,
                ObjIntConsumer<LmdbPage> visitor) {
            this.tree = tree;
            this.from = from;
            this.maxRows = maxRows;
            this.remainingBytes = maxBytes;
            this.visitor = visitor;
        }

        byte @Nullable [] run() {
            if (tree.depth() > 0) {
                visit(tree.root(), tree.depth(), START, null);
            }
            require(
                    from.length > 0 || next != null || rows == tree.rows(),
                    "a table has a wrong number of rows");
            return next;
        }

        private void visit(long number, int height, byte[] lower, byte @Nullable [] upper) {
            LmdbPage page = new LmdbPage(number, readPage(number, pageBytes), height == 1);
            byte[][] keys = new byte[page.size()][];
            for (int i = 0; i < keys.length; i++) {
                keys[i] = i == 0 && height > 1 ? lower : sortKey(page, i);
                page.require(
                        (i == 0
                                        ? Arrays.compareUnsigned(lower, keys[i]) <= 0
                                        : Arrays.compareUnsigned(keys[i - 1], keys[i]) < 0)
                                && (upper == null || Arrays.compareUnsigned(keys[i], upper) < 0),
                        "has keys in a wrong order");
            }
            if (height == 1) {
                visitRows(page, keys);
                return;
            }
            for (int i = 0; i < keys.length && !isDone; i++) {
                if (i + 2 >= keys.length || Arrays.compareUnsigned(from, keys[i + 2]) < 0) {
                    visit(
                            page.child(i),
                            height - 1,
                            keys[i],
                            i + 1 < keys.length ? keys[i + 1] : upper);
                }
            }
        }

        private byte[] sortKey(LmdbPage page, int node) {
            byte[] key = page.key(node);
            if (tree.flags() == INTEGER_KEYS) {
                page.require(key.length == Long.BYTES, "has a key of a wrong length");
                ByteBuffer.wrap(key)
                        .putLong(ByteBuffer.wrap(key).order(ByteOrder.nativeOrder()).getLong());
            }
            return key;
        }

        private void visitRows(LmdbPage page, byte[][] keys) {
            isDone = next != null;
            for (int i = 0; i < keys.length && next == null; i++) {
                if (Arrays.compareUnsigned(keys[i], from) >= 0) {
                    visitor.accept(page, i);
                    next = rows == maxRows || remainingBytes <= 0 ? keys[i] : null;
                    rows++;
                    remainingBytes -= keys[i].length + page.valueBytes(i);
                }
            }
        }
    }

    private ByteBuffer readPage(long number, int length) {
        if (number < META_PAGES
                || number > lastPage
                || Arrays.binarySearch(freePages, number) >= 0) {
            throw new CorruptShardException(
                    "a table refers to page " + number + ", which is not in use");
        }
        return read(number * pageBytes, length);
    }

    private ByteBuffer read(long offset, int length) {
        ByteBuffer bytes = ByteBuffer.allocate(length).order(ByteOrder.nativeOrder());
        try {
            while (bytes.hasRemaining()) {
                require(file.read(bytes, offset + bytes.position()) >= 0, "it is truncated");
            }
        } catch (ClosedChannelException e) {
            // An interrupt has closed the channel. That must not count as corruption.
            throw new UncheckedIOException(e);
        } catch (IOException e) {
            throw DataFile.unreadable(offset, e);
        }
        return bytes.flip();
    }

    private static void require(boolean condition, String problem) {
        if (!condition) {
            throw new CorruptShardException(problem);
        }
    }
}

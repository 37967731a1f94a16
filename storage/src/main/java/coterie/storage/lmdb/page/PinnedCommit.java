package coterie.storage.lmdb.page;

import static java.util.stream.Collectors.toMap;

import coterie.storage.core.tables.TableUsage;
import coterie.storage.scan.ShardTable;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.lmdbjava.Cursor;
import org.lmdbjava.Dbi;
import org.lmdbjava.Env;
import org.lmdbjava.Txn;

/**
 * Where the trees of one commit lie in LMDB's memory map. LMDB does not reuse their pages until all
 * users have released it, which they must do before the map moves. Thread-safe.
 */
public final class PinnedCommit {

    // The offsets in struct MDB_db. It counts branch, leaf and overflow pages separately.
    private static final int PAGE_COUNTS_OFFSET = 8;
    private static final int ENTRIES_OFFSET = 32;
    private static final int ROOT_OFFSET = 40;

    private static final Map<String, ShardTable> TABLES =
            Stream.of(ShardTable.values()).collect(toMap(ShardTable::tableName, table -> table));

    private final AtomicInteger users = new AtomicInteger(1);
    private final Map<ShardTable, ByteBuffer> trees = new EnumMap<>(ShardTable.class);
    private final Txn<ByteBuffer> transaction;
    private final Consumer<Txn<ByteBuffer>> onUnused;
    private final long id;
    private final DataFile file;
    private final ByteBuffer meta;
    private final MappedPages pages;

    private PinnedCommit(
            Txn<ByteBuffer> transaction,
            Dbi<ByteBuffer> catalogue,
            DataFile file,
            ByteBuffer meta,
            Consumer<Txn<ByteBuffer>> onUnused) {
        this.transaction = transaction;
        this.onUnused = onUnused;
        this.id = transaction.id();
        this.file = file;
        this.meta = meta;
        int pageBytes = meta.limit();
        // The descriptions of all tables fit into one page.
        long offset = catalogueRoot() * pageBytes;
        LmdbPage page = new LmdbPage(catalogueRoot(), file.read(offset, pageBytes), true);
        for (int node = 0; node < page.size(); node++) {
            ShardTable table =
                    TABLES.get(
                            new String(page.key(node), StandardCharsets.ISO_8859_1)
                                    .replace("\0", ""));
            if (table != null
                    && page.flags(node) == LmdbPage.TABLE
                    && page.valueBytes(node) == PageValidator.TREE_BYTES) {
                trees.put(table, page.inlineValue(node));
            }
        }
        try (Cursor<ByteBuffer> cursor = catalogue.openCursor(transaction)) {
            page.require(
                    trees.size() == TABLES.size() && cursor.first(), "does not describe tables");
            // LMDB does not reveal the address of its map. Derive it from the address of the
            // catalogue's first key, whose offset in the file is known.
            pages =
                    new MappedPages(
                            MappedMemory.addressOf(cursor.key()) - page.keyOffset(0) - offset,
                            meta.getLong(PageValidator.LAST_PAGE_OFFSET) + 1,
                            pageBytes);
        }
    }

    /**
     * Pins the last commit, for one user. No commit may be in progress.
     *
     * @param onUnused receives the read transaction from the last user, and must have it closed
     */
    public static PinnedCommit open(
            Env<ByteBuffer> env,
            Dbi<ByteBuffer> catalogue,
            DataFile file,
            int pageBytes,
            Consumer<Txn<ByteBuffer>> onUnused) {
        ByteBuffer metas = file.read(0, PageValidator.META_PAGES * pageBytes);
        Txn<ByteBuffer> transaction = env.txnRead();
        try {
            int number = (int) (transaction.id() % PageValidator.META_PAGES);
            ByteBuffer meta = metas.slice(number * pageBytes, pageBytes).order(metas.order());
            LmdbPage.requireHeader(number, meta, LmdbPage.META);
            return new PinnedCommit(transaction, catalogue, file, meta, onUnused);
        } catch (RuntimeException e) {
            transaction.close();
            throw e;
        }
    }

    public MappedPages pages() {
        return pages;
    }

    /** Waits until a part of the map is in memory. */
    void load(long address, int bytes) {
        file.load(address, address - pages.addressOf(0), bytes);
    }

    /** Loads the pages with which LMDB begins any work. */
    public void loadRoots(TreeCursor.Residency loader) {
        loader.require(pages.addressOf(0), PageValidator.META_PAGES * pages.pageBytes());
        loader.require(pages.addressOf(catalogueRoot()), pages.pageBytes());
    }

    private long catalogueRoot() {
        return meta.getLong(PageValidator.CATALOGUE_OFFSET + ROOT_OFFSET);
    }

    public void loadFreeList(TreeCursor.Residency loader) {
        for (TreeCursor list = freeList(loader); list.next(); ) {
            var _ = list.value();
        }
    }

    private TreeCursor freeList(TreeCursor.Residency loader) {
        return new TreeCursor(
                pages, loader, meta.getLong(PageValidator.FREE_LIST_OFFSET + ROOT_OFFSET));
    }

    public long id() {
        return id;
    }

    /**
     * Returns the size of the free pages that LMDB cannot reuse while an earlier commit is pinned.
     * LMDB's free list has a row for each commit that freed pages, which begins with the number of
     * those pages. Only the rows from before the pinned commit are reusable. This method counts
     * those and subtracts them, because they get fewer while the other rows keep growing.
     */
    public long bytesHeldBy(long pinnedId, TreeCursor.Residency loader) {
        long reusablePages = 0;
        TreeCursor list = freeList(loader);
        while (list.next() && firstLong(list.key()) < pinnedId) {
            reusablePages += firstLong(list.value());
        }
        TableUsage usage = usage();
        long freeBytes = usage.endBytes() - usage.usedBytes();
        return Math.clamp(freeBytes - reusablePages * pages.pageBytes(), 0, Math.max(0, freeBytes));
    }

    private static long firstLong(ByteBuffer bytes) {
        return bytes.remaining() < Long.BYTES ? 0 : bytes.order(ByteOrder.nativeOrder()).getLong(0);
    }

    public TreeCursor cursor(ShardTable table, TreeCursor.Residency residency) {
        return new TreeCursor(pages, residency, root(table));
    }

    long root(ShardTable table) {
        return Objects.requireNonNull(trees.get(table)).getLong(ROOT_OFFSET);
    }

    public long rows(ShardTable table) {
        return Objects.requireNonNull(trees.get(table)).getLong(ENTRIES_OFFSET);
    }

    public TableUsage usage() {
        long usedPages = 1; // the catalogue
        for (ByteBuffer tree : trees.values()) {
            for (int at = PAGE_COUNTS_OFFSET; at < ENTRIES_OFFSET; at += Long.BYTES) {
                usedPages += tree.getLong(at);
            }
        }
        return new TableUsage(
                rows(ShardTable.RECORDS),
                rows(ShardTable.REGISTERS),
                rows(ShardTable.TOMBSTONES),
                usedPages * pages.pageBytes(),
                pages.endBytes());
    }

    /** Adds a user, unless the last one has already released the commit. */
    public boolean tryRetain() {
        return users.getAndUpdate(count -> count == 0 ? 0 : count + 1) > 0;
    }

    public void release() {
        if (users.decrementAndGet() == 0) {
            onUnused.accept(transaction);
        }
    }
}

package coterie.storage.lmdb;

import static java.util.stream.Collectors.toMap;

import com.kenai.jffi.MemoryIO;
import coterie.storage.ShardTable;
import coterie.storage.core.TableUsage;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.lmdbjava.Cursor;
import org.lmdbjava.Dbi;
import org.lmdbjava.Env;
import org.lmdbjava.Stat;
import org.lmdbjava.Txn;

/**
 * Where the trees of one commit lie in LMDB's memory map. It must be closed before the map moves.
 *
 * @param transaction keeps LMDB from reusing the pages
 * @param pages the map, up to the last page in use
 * @param roots the page number of each table's root
 * @param windows overlapping buffers over the pages, because a buffer holds less than 2 GiB
 */
record PinnedCommit(
        Txn<ByteBuffer> transaction,
        MemorySegment pages,
        int pageBytes,
        Map<ShardTable, Long> roots,
        TableUsage usage,
        List<ByteBuffer> windows)
        implements AutoCloseable {

    /** The root of an empty table. */
    static final long NO_PAGE = -1;

    // The offsets in struct MDB_db. It counts branch, leaf and overflow pages separately.
    private static final int PAGE_COUNTS_OFFSET = 8;
    private static final int ENTRIES_OFFSET = 32;
    private static final int ROOT_OFFSET = 40;

    private static final Map<String, ShardTable> TABLES =
            Stream.of(ShardTable.values()).collect(toMap(ShardTable::tableName, table -> table));

    /** The distance between windows, and so the limit of a {@link #slice}. */
    static final int WINDOW_BYTES = 1 << 30;

    PinnedCommit(
            Txn<ByteBuffer> transaction,
            MemorySegment pages,
            int pageBytes,
            Map<ShardTable, Long> roots,
            TableUsage usage) {
        this(transaction, pages, pageBytes, roots, usage, windowsOver(pages));
    }

    /**
     * A segment's own buffers check its scope at each access, which is slow until the JIT's last
     * tier.
     */
    private static List<ByteBuffer> windowsOver(MemorySegment pages) {
        List<ByteBuffer> windows = new ArrayList<>();
        for (long offset = 0; offset < pages.byteSize(); offset += WINDOW_BYTES) {
            int bytes = (int) Math.min(Integer.MAX_VALUE, pages.byteSize() - offset);
            windows.add(
                    MemoryIO.getInstance().newDirectByteBuffer(pages.address() + offset, bytes));
        }
        return windows;
    }

    ByteBuffer slice(long offset, int bytes) {
        return windows.get((int) (offset / WINDOW_BYTES))
                .slice((int) (offset % WINDOW_BYTES), bytes);
    }

    /**
     * Pins the last commit. Returns null if the catalogue of tables is corrupt, if the file comes
     * from a system with larger pages, or if this system does not tell which pages are in memory.
     */
    static @Nullable PinnedCommit open(
            Env<ByteBuffer> env, Dbi<ByteBuffer> catalogue, long endBytes) {
        if (!MappedMemory.CAN_CHECK_RESIDENCY) {
            return null;
        }
        Stat stat = env.stat();
        int pageBytes = stat.pageSize;
        Txn<ByteBuffer> transaction = env.txnRead();
        PinnedCommit commit = null;
        try (Cursor<ByteBuffer> cursor = catalogue.openCursor(transaction)) {
            Map<ShardTable, Long> roots = new EnumMap<>(ShardTable.class);
            long usedPages = stat.branchPages + stat.leafPages + stat.overflowPages;
            long records = 0;
            long page = 0;
            while (cursor.next()) {
                page = page == 0 ? MappedMemory.addressOf(cursor.key()) & -pageBytes : page;
                ShardTable table = tableNamed(cursor.key());
                ByteBuffer tree = cursor.val().slice().order(ByteOrder.nativeOrder());
                if (table != null && tree.limit() == ROOT_OFFSET + Long.BYTES) {
                    roots.put(table, tree.getLong(ROOT_OFFSET));
                    records += table == ShardTable.RECORDS ? tree.getLong(ENTRIES_OFFSET) : 0;
                    for (int at = PAGE_COUNTS_OFFSET; at < ENTRIES_OFFSET; at += Long.BYTES) {
                        usedPages += tree.getLong(at);
                    }
                }
            }
            if (roots.size() == ShardTable.values().length
                    && pageBytes <= MappedMemory.PAGE_BYTES) {
                // LMDB does not reveal the address of its map, but each page begins with its
                // number.
                long number = MappedMemory.range(page, Long.BYTES).get(ValueLayout.JAVA_LONG, 0);
                MemorySegment pages = MappedMemory.range(page - number * pageBytes, endBytes);
                TableUsage usage = new TableUsage(records, usedPages * pageBytes, endBytes);
                commit = new PinnedCommit(transaction, pages, pageBytes, roots, usage);
            }
            return commit;
        } finally {
            if (commit == null) {
                transaction.close();
            }
        }
    }

    private static @Nullable ShardTable tableNamed(ByteBuffer key) {
        byte[] name = new byte[key.remaining()];
        key.get(key.position(), name);
        return TABLES.get(new String(name, StandardCharsets.ISO_8859_1).replace("\0", ""));
    }

    @Override
    public void close() {
        transaction.close();
    }
}

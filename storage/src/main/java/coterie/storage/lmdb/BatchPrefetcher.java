package coterie.storage.lmdb;

import coterie.storage.core.tables.CorruptShardException;
import coterie.storage.core.tables.SortedTables;
import coterie.storage.core.tables.UpcomingReads;
import coterie.storage.lmdb.page.PageCache;
import coterie.storage.lmdb.page.PinnedCommit;
import coterie.storage.lmdb.page.ReadAhead;
import coterie.storage.lmdb.page.TreeCursor;
import coterie.storage.scan.ShardTable;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Loads the pages of many reads together, with one thread. Each read runs until it needs the disk.
 * Its page is then requested, and the next read runs meanwhile.
 */
final class BatchPrefetcher implements SortedTables.View, TreeCursor.Residency {

    /**
     * One prefetch starts no further reads once it has requested this many pages, because values
     * can be large. The remaining reads wait for the next prefetch.
     */
    private static final int MAX_PAGES = 4 * ReadAhead.MAX_PAGES;

    private static final class Absent extends RuntimeException {
        private static final long serialVersionUID = 1;

        private final long address;
        private final int bytes;

        Absent(long address, int bytes) {
            super(null, null, false, false);
            this.address = address;
            this.bytes = bytes;
        }
    }

    private record Waiting(Consumer<SortedTables.View> read, Absent obstacle, int attempts) {}

    private final PinnedCommit commit;
    private final PageCache cache;
    private final ReadAhead readAhead = new ReadAhead();
    private final Queue<Waiting> waiting = new ArrayDeque<>();
    private int loadingPages;
    private int requestedPages;

    BatchPrefetcher(PinnedCommit commit, PageCache cache) {
        this.commit = commit;
        this.cache = cache;
    }

    void run(UpcomingReads reads) {
        try {
            startReads(reads);
            for (Waiting next; (next = waiting.poll()) != null; ) {
                cache.load(commit, next.obstacle().address, next.obstacle().bytes);
                loadingPages -= pagesOf(next.obstacle());
                if (next.attempts() < Prefetcher.MAX_ATTEMPTS) {
                    attempt(next.read(), next.attempts());
                }
                startReads(reads);
            }
        } catch (CorruptShardException | IllegalArgumentException _) {
            // A page or key is invalid, so stop prefetching. The real read reports the error, if it
            // gets that far.
        }
    }

    private void startReads(UpcomingReads reads) {
        while (loadingPages < ReadAhead.MAX_PAGES && requestedPages < MAX_PAGES) {
            Consumer<SortedTables.View> read = reads.next();
            if (read == null) {
                return;
            }
            attempt(read, 0);
        }
    }

    private void attempt(Consumer<SortedTables.View> read, int attempts) {
        try {
            readAhead.onWait();
            read.accept(this);
        } catch (Absent obstacle) {
            request(obstacle.address, obstacle.bytes);
            waiting.add(new Waiting(read, obstacle, attempts + 1));
            loadingPages += pagesOf(obstacle);
        }
    }

    private int pagesOf(Absent obstacle) {
        return Math.ceilDiv(obstacle.bytes, commit.pages().pageBytes());
    }

    @Override
    public void require(long address, int bytes) {
        if (!cache.contains(address, bytes)) {
            throw new Absent(address, bytes);
        }
    }

    @Override
    public void request(long address, int bytes) {
        requestedPages += Math.ceilDiv(bytes, commit.pages().pageBytes());
        cache.request(address, bytes);
    }

    @Override
    public ReadAhead readAhead() {
        return readAhead;
    }

    @Override
    public @Nullable ByteBuffer get(ShardTable table, byte[] key) {
        return cursor(table).get(key);
    }

    @Override
    public void touch(ShardTable table, byte[] key) {
        TreeCursor cursor = cursor(table);
        if (cursor.find(key)) {
            cursor.readValueHeader();
        }
    }

    @Override
    public TreeCursor cursor(ShardTable table) {
        return commit.cursor(table, this);
    }

    @Override
    public void open() {}

    @Override
    public void close() {}
}

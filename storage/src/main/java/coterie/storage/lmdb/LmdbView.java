package coterie.storage.lmdb;

import coterie.storage.core.tables.SortedTables;
import coterie.storage.core.tables.UpcomingReads;
import coterie.storage.lmdb.page.PageCache;
import coterie.storage.lmdb.page.PinnedCommit;
import coterie.storage.lmdb.page.ReadAhead;
import coterie.storage.lmdb.page.TreeCursor;
import coterie.storage.scan.ShardTable;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A reusable view of the last commit, which waits for pages that are not in memory. It pins no
 * pages while it is closed. Its lock excludes readers while the map grows or the environment
 * closes. Each view has one regular user, so the lock is normally uncontended.
 */
public final class LmdbView implements SortedTables.View, TreeCursor.Residency {

    private final ReentrantLock lock = new ReentrantLock();
    private final Supplier<PinnedCommit> lastCommit;
    private PageCache cache;
    private final ReadAhead readAhead = new ReadAhead();
    private UpcomingReads upcoming = UpcomingReads.NONE;
    private @Nullable PinnedCommit commit;

    /**
     * One cursor serves all reads of the checksums, because consecutive reads often need the same
     * leaf, and can then skip the search from the root.
     */
    private @Nullable TreeCursor checksumCursor;

    /** Creates a closed view. */
    LmdbView(Supplier<PinnedCommit> lastCommit, PageCache cache) {
        this.lastCommit = lastCommit;
        this.cache = cache;
    }

    @SuppressWarnings("LockNotBeforeTry") // close() unlocks
    @Override
    public void open() {
        lock.lock();
        try {
            if (commit != null) {
                throw new IllegalStateException("the view is already open");
            }
            PinnedCommit last;
            do {
                last = lastCommit.get();
            } while (!last.tryRetain());
            commit = last;
        } catch (RuntimeException e) {
            lock.unlock();
            throw e;
        }
    }

    @Override
    public void close() {
        commit().release();
        commit = null;
        checksumCursor = null;
        upcoming = UpcomingReads.NONE;
        lock.unlock();
    }

    /** The commit that this open view shows. */
    public PinnedCommit commit() {
        return Objects.requireNonNull(commit);
    }

    @Override
    public void expect(UpcomingReads reads) {
        upcoming = reads;
    }

    @Override
    public void require(long address, int bytes) {
        load(commit(), address, bytes);
    }

    @Override
    public void request(long address, int bytes) {
        cache.request(address, bytes);
    }

    @Override
    public ReadAhead readAhead() {
        return readAhead;
    }

    /** Loads the pages of a commit for a thread that has locked this view instead of opening it. */
    TreeCursor.Residency loaderFor(PinnedCommit from) {
        return new TreeCursor.Residency() {
            @Override
            public void require(long address, int bytes) {
                load(from, address, bytes);
            }

            @Override
            public void request(long address, int bytes) {
                cache.request(address, bytes);
            }

            @Override
            public ReadAhead readAhead() {
                return readAhead;
            }
        };
    }

    private void load(PinnedCommit from, long address, int bytes) {
        if (cache.contains(address, bytes)) {
            return;
        }
        readAhead.onWait();
        UpcomingReads reads = upcoming;
        if (!reads.equals(UpcomingReads.NONE)) {
            cache.request(address, bytes);
            // Producing the upcoming reads may itself read this view, which must not start a nested
            // prefetch.
            upcoming = UpcomingReads.NONE;
            new BatchPrefetcher(from, cache).run(reads);
            upcoming = reads;
        }
        cache.load(from, address, bytes);
    }

    @Override
    public @Nullable ByteBuffer get(ShardTable table, byte[] key) {
        return commit().cursor(table, this).get(key);
    }

    @Override
    public TreeCursor cursor(ShardTable table) {
        if (table != ShardTable.CHECKSUMS) {
            return commit().cursor(table, this);
        }
        if (checksumCursor == null) {
            checksumCursor = commit().cursor(table, this);
        }
        return checksumCursor;
    }

    /**
     * Whether a thread is waiting for this view, for example to grow the memory map or close the
     * shard.
     */
    boolean hasWaiters() {
        return lock.hasQueuedThreads();
    }

    /** Blocks readers until {@link #unlock}. */
    void lock() {
        lock.lock();
    }

    void unlock() {
        lock.unlock();
    }

    /** The view must be locked. */
    void replaceCache(PageCache other) {
        cache = other;
    }

    /**
     * Forgets which pages were in memory, because a new map may take the addresses of the old one.
     * The view must be locked.
     */
    void onUnmapped() {
        cache.forget();
    }
}

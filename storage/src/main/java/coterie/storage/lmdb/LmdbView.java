package coterie.storage.lmdb;

import coterie.storage.ShardTable;
import coterie.storage.core.SortedTables;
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
final class LmdbView implements SortedTables.View, TreeCursor.Residency {

    private final ReentrantLock lock = new ReentrantLock();
    private final Supplier<PinnedCommit> lastCommit;
    private final ResidentPages residentPages;
    private @Nullable PinnedCommit commit;

    /** Consecutive reads often need the same leaf of the checksums. */
    private @Nullable TreeCursor checksumCursor;

    /** Creates a closed view. */
    LmdbView(Supplier<PinnedCommit> lastCommit, ResidentPages residentPages) {
        this.lastCommit = lastCommit;
        this.residentPages = residentPages;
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
        lock.unlock();
    }

    /** The commit that this open view shows. */
    PinnedCommit commit() {
        return Objects.requireNonNull(commit);
    }

    @Override
    public void require(long address, int bytes) {
        load(commit(), address, bytes);
    }

    /** Waits until a part of the map is in memory. The view must be open or locked. */
    void load(PinnedCommit from, long address, int bytes) {
        residentPages.setTime(System.nanoTime());
        if (!residentPages.contains(address, bytes)) {
            from.load(address, bytes);
        }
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

    /** Another map may take the same addresses. The view must be locked. */
    void onUnmapped() {
        residentPages.forget();
    }
}

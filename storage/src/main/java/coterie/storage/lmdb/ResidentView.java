package coterie.storage.lmdb;

import coterie.storage.core.tables.SortedTables;
import coterie.storage.core.tables.UpcomingReads;
import coterie.storage.core.tables.WouldBlockException;
import coterie.storage.lmdb.page.MappedMemory;
import coterie.storage.lmdb.page.PinnedCommit;
import coterie.storage.lmdb.page.ResidentPages;
import coterie.storage.lmdb.page.TreeCursor;
import coterie.storage.scan.ShardTable;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The event loop's view of the tables, which throws a {@link WouldBlockException} instead of
 * waiting for the disk.
 */
public final class ResidentView implements SortedTables.View {

    /**
     * The event loop holds this lock while the view is open. Other threads hold it only to replace
     * the commit, so the event loop never waits for the disk behind them.
     */
    private final ReentrantLock lock = new ReentrantLock();

    private final ResidentPages residentPages = new ResidentPages(ResidentPages.MANY_SLOTS, false);
    private final LmdbView blockingView;
    private final LongAdder blockingReads = new LongAdder();
    private @Nullable PinnedCommit commit;
    private boolean isSuspended;
    private volatile @Nullable Thread blockingThread;

    /**
     * @param blockingView serves the reads that may wait, and reports why there is no commit
     */
    ResidentView(LmdbView blockingView) {
        this.blockingView = blockingView;
    }

    /**
     * Makes later reads see this commit, which the caller keeps pinned. Without one, they use the
     * blocking view.
     */
    void show(@Nullable PinnedCommit next) {
        replace(MappedMemory.CAN_CHECK_RESIDENCY ? next : null, false);
    }

    /**
     * Releases the map until the next {@link #show}. The caller must have locked all other views.
     */
    void suspend() {
        replace(null, true);
    }

    private void replace(@Nullable PinnedCommit next, boolean suspends) {
        lock.lock();
        try {
            commit = next;
            isSuspended = suspends;
            if (next == null) {
                // A new map may take the addresses of the old one, so forget which pages were in
                // memory.
                residentPages.forget();
            }
        } finally {
            lock.unlock();
        }
    }

    /** Runs a read during which this view may wait for the disk. */
    <T> @Nullable T readBlocking(Supplier<@Nullable T> read) {
        blockingThread = Thread.currentThread();
        try {
            return read.get();
        } finally {
            blockingThread = null;
        }
    }

    @Override
    public void open() {
        if (Thread.currentThread().equals(blockingThread) || !tryOpen()) {
            blockingReads.increment();
            blockingView.open();
        }
    }

    long blockingReads() {
        return blockingReads.sum();
    }

    /**
     * Opens the view on the published commit. Returns false if there is none, so that the caller
     * must use the blocking view.
     */
    @SuppressWarnings("LockNotBeforeTry") // close() unlocks
    public boolean tryOpen() {
        lock.lock();
        if (commit != null) {
            residentPages.setTime(System.nanoTime());
            return true;
        }
        boolean mustWait = isSuspended;
        lock.unlock();
        if (mustWait) {
            throw new WouldBlockException(view -> {
                view.open();
                view.close();
            });
        }
        return false;
    }

    private boolean isBlocking() {
        return !lock.isHeldByCurrentThread();
    }

    @Override
    public void close() {
        if (isBlocking()) {
            blockingView.close();
        } else {
            lock.unlock();
        }
    }

    @Override
    public @Nullable ByteBuffer get(ShardTable table, byte[] key) {
        return isBlocking() ? blockingView.get(table, key) : search(table, key).get(key);
    }

    @Override
    public SortedTables.Cursor cursor(ShardTable table) {
        return isBlocking() ? blockingView.cursor(table) : new SeekingCursor(table);
    }

    private TreeCursor search(ShardTable table, byte[] key) {
        return Objects.requireNonNull(commit)
                .cursor(
                        table,
                        (address, bytes) -> {
                            if (!residentPages.contains(address, bytes)) {
                                throw new WouldBlockException(view -> loadRow(view, table, key));
                            }
                        });
    }

    /** Brings a row into memory, through a view that is closed. */
    static void loadRow(SortedTables.View view, ShardTable table, byte[] key) {
        view.open();
        try {
            UpcomingReads.row(table, key).accept(view);
        } finally {
            view.close();
        }
    }

    /** A point read uses a cursor only to seek a row's checksum. */
    private final class SeekingCursor implements SortedTables.Cursor {

        private final ShardTable table;
        private @Nullable TreeCursor position;

        SeekingCursor(ShardTable table) {
            this.table = table;
        }

        @Override
        public boolean seek(byte[] key) {
            position = search(table, key);
            return position.seek(key);
        }

        @Override
        public ByteBuffer key() {
            return Objects.requireNonNull(position).key();
        }

        @Override
        public ByteBuffer value() {
            return Objects.requireNonNull(position).value();
        }

        @Override
        public boolean seekBefore(byte[] key) {
            throw new UnsupportedOperationException();
        }

        @Override
        public boolean next() {
            throw new UnsupportedOperationException();
        }

        @Override
        public boolean previous() {
            throw new UnsupportedOperationException();
        }

        @Override
        public void close() {}
    }
}

package coterie.storage.lmdb;

import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.core.tables.BackupHold;
import coterie.storage.core.tables.ClosedStoreException;
import coterie.storage.core.tables.CorruptShardException;
import coterie.storage.core.tables.SortedTables;
import coterie.storage.core.tables.SortedTables.Reader;
import coterie.storage.core.tables.SortedTables.Transaction;
import coterie.storage.core.tables.TableUsage;
import coterie.storage.core.tables.UpcomingReads;
import coterie.storage.lmdb.file.StorageErrors;
import coterie.storage.lmdb.page.DataFile;
import coterie.storage.lmdb.page.PageCache;
import coterie.storage.lmdb.page.PageValidator;
import coterie.storage.lmdb.page.PinnedCommit;
import coterie.storage.lmdb.page.ResidentPages;
import coterie.storage.lmdb.page.SnapshotHold;
import coterie.storage.lmdb.page.TreeCursor;
import coterie.storage.lmdb.page.WritePages;
import coterie.storage.lmdb.page.WriteValidator;
import coterie.storage.scan.ShardTable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.lmdbjava.Dbi;
import org.lmdbjava.Env;
import org.lmdbjava.LmdbException;
import org.lmdbjava.PutFlags;
import org.lmdbjava.Txn;

/**
 * The LMDB environment of one shard.
 *
 * <p>Commits use LMDB's defaults, which sync the data pages and then the meta page, so the data is
 * durable when {@link #commit} returns. Only one thread commits. Readers do not call LMDB, but
 * share the last {@link PinnedCommit}.
 */
public final class LmdbTables implements SortedTables {

    public static final String FILE_NAME = "data.mdb";

    private static final System.Logger LOG = System.getLogger(LmdbTables.class.getName());

    /** Half of the 47-bit address space that Linux gives a process. */
    private static final long MAX_MAP_BYTES = 1L << 46;

    private static final int VIEW_COUNT = Reader.values().length + Prefetcher.THREADS + 2;

    /**
     * The number of read transactions that LMDB must allow. Each view may pin a different commit,
     * and two more are open while the last commit is being replaced.
     */
    private static final int MAX_READERS = VIEW_COUNT + 2;

    /** Replaced by a compaction, which holds this object's monitor and the locks of all views. */
    private LmdbFile file;

    private final Map<Reader, LmdbView> viewsByReader = new EnumMap<>(Reader.class);

    /** All views. The first is the event loop's. */
    private final List<LmdbView> views = new ArrayList<>();

    /**
     * The read transactions of commits that no reader uses any more. The committing thread closes
     * them, because lmdbjava moves a transaction's buffers into a pool of the thread that does so,
     * and only this thread takes any out.
     */
    private final Queue<Txn<ByteBuffer>> unusedReads = new ConcurrentLinkedQueue<>();

    private final ByteBuffer keyBuffer = ByteBuffer.allocateDirect(512);
    private final ResidentView residentView;
    private volatile long mapBytes;
    private volatile @Nullable PinnedCommit lastCommit;

    /**
     * The error that left the tables without a readable last commit. Once it is set, reads and
     * commits fail, and LMDB is only called to close it.
     */
    private volatile @Nullable RuntimeException failure;

    private long freeListDueNanos = System.nanoTime();
    private volatile TableUsage lastUsage = new TableUsage(0, 0, 0, 0, 0);
    private @Nullable Observer observer;
    private boolean isClosed;
    private int activeBackups;
    private volatile @Nullable SnapshotHold backupHold;
    private boolean validatesWrites;
    private @Nullable WriteValidator writeValidator;

    /** Is notified of commits. Its methods are called with the tables' monitor held. */
    interface Observer {

        /** Called before each commit. An exception fails the commit. */
        void beforeCommit() throws IOException;

        void afterCommit(Consumer<Transaction> changes);

        /** A commit has failed, or the tables are being closed. */
        void onAbort(String reason);
    }

    private LmdbTables(LmdbFile file) {
        this.file = file;

        while (views.size() < VIEW_COUNT) {
            int slots =
                    views.size() < Reader.values().length
                            ? ResidentPages.MANY_SLOTS
                            : ResidentPages.FEW_SLOTS;
            views.add(
                    new LmdbView(this::lastCommit, new PageCache(new ResidentPages(slots, true))));
        }
        for (Reader reader : Reader.values()) {
            viewsByReader.put(reader, views.get(viewsByReader.size()));
        }
        mapBytes = file.env().info().mapSize;
        residentView = new ResidentView(view(Reader.MAILBOX));
        showLastCommit();
    }

    /**
     * Opens the environment in a directory, which is created if necessary.
     *
     * @throws IOException if LMDB cannot open its files
     */
    public static LmdbTables open(Path directory, StorageSettings settings) throws IOException {

        return new LmdbTables(LmdbFile.open(directory, settings.initialMapBytes(), MAX_READERS));
    }

    @Override
    public LmdbView view(Reader reader) {
        return Objects.requireNonNull(viewsByReader.get(reader));
    }

    @Override
    public ResidentView pointReadView() {
        return residentView;
    }

    private PinnedCommit lastCommit() {
        PinnedCommit commit = lastCommit;
        if (commit == null) {
            throw Objects.requireNonNullElseGet(failure, ClosedStoreException::new);
        }
        return commit;
    }

    /**
     * Pins the last commit, and publishes it to the readers. If that fails, the error is kept, and
     * the next read or commit throws it.
     */
    private void showLastCommit() {
        PinnedCommit commit = null;
        try {
            if (!isClosed && failure == null) {
                commit =
                        PinnedCommit.open(
                                file.env(),
                                file.catalogue(),
                                file.data(),
                                file.pageBytes(),
                                unusedReads::add);
                SnapshotHold hold = backupHold;
                if (hold != null) {
                    updateHold(hold, commit);
                }
                lastUsage = commit.usage();
            }
        } catch (CorruptShardException e) {
            failure = e;
        } catch (LmdbException e) {
            fail(e);
        } finally {
            residentView.show(commit);
            replaceLastCommit(commit);
        }
    }

    private void updateHold(SnapshotHold hold, PinnedCommit commit) {
        LmdbView view = view(Reader.COMMIT);
        view.lock();
        try {
            hold.onCommit(commit, view.loaderFor(commit));
        } finally {
            view.unlock();
        }
    }

    private void fail(LmdbException cause) {
        failure = new UncheckedIOException(new IOException("LMDB cannot be read", cause));
    }

    private void replaceLastCommit(@Nullable PinnedCommit commit) {
        PinnedCommit previous = lastCommit;
        lastCommit = commit;
        if (previous != null) {
            previous.release();
        }
        closeUnusedReads();
    }

    private void closeUnusedReads() {
        for (var read = unusedReads.poll(); read != null; read = unusedReads.poll()) {
            read.close();
        }
    }

    @Override
    public byte @Nullable [] checkPages(ShardTable table, byte[] from, int maxRows, long maxBytes) {
        try {
            return validatePages(table, from, maxRows, maxBytes);
        } catch (CorruptShardException _) {
            // A concurrent commit may have been writing a meta page, which then only looked
            // corrupt. Check again while no commit can run.
            synchronized (this) {
                return validatePages(table, from, maxRows, maxBytes);
            }
        }
    }

    /**
     * Validates a range of pages while a view is open. The view keeps LMDB from reusing the pages
     * of its commit and of later ones, which would look corrupt if they changed during the check.
     */
    private byte @Nullable [] validatePages(
            ShardTable table, byte[] from, int maxRows, long maxBytes) {
        LmdbView view = view(Reader.BACKGROUND);
        view.open();
        try {
            loadRows(view.cursor(table), from, maxRows, maxBytes);
            return new PageValidator(file.channel()).check(table, from, maxRows, maxBytes);
        } finally {
            view.close();
        }
    }

    /**
     * Brings a range of rows into memory before the validator reads them. A cursor reads ahead,
     * while the validator would wait for the disk at each page.
     */
    private static void loadRows(TreeCursor cursor, byte[] from, int maxRows, long maxBytes) {
        try {
            long bytes = 0;
            boolean hasRow = cursor.seek(from);
            for (int rows = 0; hasRow && rows < maxRows && bytes < maxBytes; rows++) {
                bytes += cursor.key().remaining() + cursor.value().remaining();
                hasRow = cursor.next();
            }
        } catch (CorruptShardException _) {
            // Ignore the error. The validator reads the same pages next, and describes the problem
            // more precisely.
        }
    }

    /** One view for each {@link Prefetcher} thread. */
    List<LmdbView> prefetchViews() {
        return views.subList(viewsByReader.size(), VIEW_COUNT - 2);
    }

    /**
     * The view for a {@link DirectorySnapshot}. {@link #withAllViewsLocked} locks it first, so
     * other readers are not blocked while that method waits for a snapshot.
     */
    public LmdbView snapshotView() {
        return views.getLast();
    }

    LmdbView compactionView() {
        return views.get(VIEW_COUNT - 2);
    }

    /** Sets the only observer. Null removes it. */
    synchronized void setObserver(@Nullable Observer newObserver) {
        observer = newObserver;
    }

    /**
     * Makes each write validate its pages first. A write to an invalid page may crash the process
     * only later, at another position, and the replay of the log would repeat it.
     */
    synchronized void setValidatesWrites(boolean validates) {
        validatesWrites = validates;
    }

    synchronized boolean isClosed() {
        return isClosed;
    }

    /**
     * Exchanges LMDB environments with {@code other}, including those that the views read. The
     * other tables can then only be closed.
     */
    synchronized void swapEnvironments(LmdbTables other) {
        other.residentView.show(null);
        other.replaceLastCommit(null);
        withAllViewsLocked(() -> {
            LmdbFile own = file;
            file = other.file;
            other.file = own;
            mapBytes = other.mapBytes;
        });
        // Throw if the new file has no readable commit, so that the compaction does not report
        // success.
        var _ = lastCommit();
    }

    @Override
    public synchronized boolean isPinned() {
        return activeBackups > 0;
    }

    @Override
    public @Nullable BackupHold backupHold() {
        return backupHold;
    }

    /** Never waits for a commit, so it can be called while writes are paused. */
    void setBackupHold(@Nullable SnapshotHold hold) {
        backupHold = hold;
    }

    synchronized void endBackup() {
        activeBackups--;
    }

    /**
     * Registers a backup, and enlarges the memory map in advance so that {@code bytes} more fit
     * into it. This costs only address space.
     */
    synchronized void beginBackup(long bytes) {
        activeBackups++;
        long targetBytes = Math.min(MAX_MAP_BYTES, Long.highestOneBit(endBytes() + bytes) << 1);
        if (targetBytes > mapBytes && lastCommit != null) {
            growMap(targetBytes);
        }
    }

    @Override
    public synchronized void commit(Consumer<Transaction> changes) throws IOException {
        Observer currentObserver = observer;
        if (currentObserver == null) {
            write(changes::accept);
            return;
        }
        currentObserver.beforeCommit();
        try {
            write(changes::accept);
        } catch (IOException e) {
            currentObserver.onAbort("the shard could not write to its disk");
            throw e;
        }
        currentObserver.afterCommit(changes);
    }

    /** Commits without notifying the observer. */
    synchronized void write(Consumer<WriteTransaction> changes) throws IOException {
        if (Thread.currentThread().isInterrupted()) {
            throw new InterruptedIOException("the commit was interrupted");
        }
        while (true) {
            if (failure instanceof UncheckedIOException e) {
                throw new IOException(e.getMessage(), e);
            }
            try {
                writeOnce(changes);
                return;
            } catch (Env.MapFullException e) {
                if (!growMap()) {
                    throw new IOException("LMDB's map is full", e);
                }
            } catch (LmdbException e) {
                StorageErrors.throwIfCorruption(e);
                throw new IOException("LMDB could not commit", e);
            } finally {
                // Publish the last commit even after an error, because a commit that reports a
                // failure may still have taken effect.
                showLastCommit();
            }
        }
    }

    private void writeOnce(Consumer<WriteTransaction> changes) {
        // Load the transaction's pages through the COMMIT view. The changes read mostly the same
        // pages through it, so each page's residency is checked only once.
        LmdbView view = view(Reader.COMMIT);
        view.lock();
        try {
            PinnedCommit last = lastCommit();
            TreeCursor.Residency loader = view.loaderFor(last);
            last.loadRoots(loader);
            loadFreeList(last, loader);
            closeUnusedReads();
            writeValidator = validatesWrites ? new WriteValidator(file.channel()) : null;
            try (Txn<ByteBuffer> transaction = file.env().txnWrite()) {
                changes.accept(
                        new WriteTransaction(
                                transaction, table -> new WritePages(last, table, loader)));
                transaction.commit();
            }
        } finally {
            view.expect(UpcomingReads.NONE);
            view.unlock();
        }
    }

    /**
     * Loads LMDB's list of free pages, because a commit may read any part of it, and an unreadable
     * page would crash the process. The list can be long, so it is walked at most once a second,
     * and not for every transaction.
     */
    private void loadFreeList(PinnedCommit last, TreeCursor.Residency loader) {
        if (System.nanoTime() - freeListDueNanos >= 0) {
            last.loadFreeList(loader);
            freeListDueNanos = System.nanoTime() + ResidentPages.VALID_NANOS;
        }
    }

    final class WriteTransaction implements Transaction {

        private final Txn<ByteBuffer> transaction;
        private final Function<ShardTable, WritePages> pagesOfTable;
        private final Map<ShardTable, WritePages> pages = new EnumMap<>(ShardTable.class);

        private WriteTransaction(
                Txn<ByteBuffer> transaction, Function<ShardTable, WritePages> pagesOfTable) {
            this.transaction = transaction;
            this.pagesOfTable = pagesOfTable;
        }

        private WritePages pages(ShardTable table) {
            return pages.computeIfAbsent(table, pagesOfTable);
        }

        private Dbi<ByteBuffer> table(ShardTable table) {
            return file.table(table);
        }

        @Override
        public void put(ShardTable table, byte[] key, byte[] bytes, int from, int length) {
            pages(table).beforePut(key);
            table(table)
                    .reserve(transaction, toKeyBuffer(table, key), length)
                    .put(bytes, from, length);
        }

        /** Adds a row after all others of its table, and fills pages completely. */
        void append(ShardTable table, byte[] key, ByteBuffer value) {
            pages(table).beforePut(key);
            table(table).put(transaction, toKeyBuffer(table, key), value, PutFlags.MDB_APPEND);
        }

        @Override
        public void remove(ShardTable table, byte[] key) {
            pages(table).beforeRemove(key);
            table(table).delete(transaction, toKeyBuffer(table, key));
        }

        @Override
        public void clear(ShardTable table) {
            pages(table).beforeClear();
            table(table).drop(transaction);
        }

        @Override
        public void expect(UpcomingReads reads) {
            view(Reader.COMMIT).expect(reads);
        }
    }

    private ByteBuffer toKeyBuffer(ShardTable table, byte[] key) {
        if (writeValidator != null) {
            writeValidator.check(table, key);
        }
        return keyBuffer.clear().put(key).flip();
    }

    /** Doubles the memory map, up to its limit. Returns false if it is already at the limit. */
    private boolean growMap() {
        long newMapBytes = Math.min(2 * mapBytes, MAX_MAP_BYTES);
        if (newMapBytes <= mapBytes) {
            return false;
        }
        growMap(newMapBytes);
        LOG.log(System.Logger.Level.INFO, "the map has grown to " + newMapBytes + " bytes");
        return true;
    }

    /** Resizes the memory map once all readers have finished. The caller must have no view open. */
    public void growMap(long bytes) {
        withAllViewsLocked(() -> {
            var _ = file.data().read(0, PageValidator.META_PAGES * file.pageBytes());
            try {
                file.env().setMapSize(bytes);
            } catch (LmdbException e) {
                // LMDB has already unmapped its old map, so the tables cannot be used any more.
                fail(e);
                throw e;
            }
            mapBytes = bytes;
        });
    }

    /**
     * Waits for all readers to finish, and runs a task while they are locked out. The event loop's
     * view is locked last, so that the event loop does not wait for readers that are blocked on the
     * disk.
     */
    void withAllViewsLocked(Runnable task) {
        views.reversed().forEach(LmdbView::lock);
        try {
            residentView.suspend();
            replaceLastCommit(null);
            views.forEach(LmdbView::onUnmapped);
            try {
                task.run();
            } finally {
                showLastCommit();
            }
        } finally {
            views.forEach(LmdbView::unlock);
        }
    }

    /** Makes all views that may wait use another disk. For tests. */
    void replacePageCaches(PageCache cache) {
        withAllViewsLocked(() -> views.forEach(view -> view.replaceCache(cache)));
    }

    @Override
    public long mapBytes() {
        return mapBytes;
    }

    @Override
    public TableUsage usage() {
        return lastUsage;
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        if (observer != null) {
            observer.onAbort("the node is stopping");
        }
        withAllViewsLocked(file.env()::close);
        try (DataFile _ = file.data()) {
            file.channel().close();
        } catch (IOException e) {
            LOG.log(System.Logger.Level.WARNING, "the data file could not be closed", e);
        }
    }
}

package coterie.storage.lmdb;

import coterie.storage.ShardTable;
import coterie.storage.core.CorruptShardException;
import coterie.storage.core.SortedTables;
import coterie.storage.core.SortedTables.Reader;
import coterie.storage.core.SortedTables.Transaction;
import coterie.storage.core.StorageSettings;
import coterie.storage.core.TableUsage;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.lmdbjava.Dbi;
import org.lmdbjava.DbiFlags;
import org.lmdbjava.Env;
import org.lmdbjava.EnvFlags;
import org.lmdbjava.EnvInfo;
import org.lmdbjava.LmdbException;
import org.lmdbjava.PutFlags;
import org.lmdbjava.Stat;
import org.lmdbjava.Txn;

/**
 * The LMDB environment of one shard.
 *
 * <p>Commits use LMDB's defaults, which sync the data pages and then the meta page, so the data is
 * durable when {@link #commit} returns. Only one thread commits.
 */
final class LmdbTables implements SortedTables {

    static final String FILE_NAME = "data.mdb";

    private static final System.Logger LOG = System.getLogger(LmdbTables.class.getName());

    private static final int VIEW_COUNT = Reader.values().length + Prefetcher.THREADS + 2;

    /**
     * One reader slot per view, plus slots for pinned commits and for LMDB's command-line tools.
     */
    private static final int MAX_READERS = VIEW_COUNT + 13;

    private static final int MAX_TABLES = 16;

    // Replaced by a compaction, which holds this object's monitor and the locks of all views.
    private Env<ByteBuffer> env;
    private FileChannel file;
    private Dbi<ByteBuffer> catalogue;
    private Map<ShardTable, Dbi<ByteBuffer>> tables = new EnumMap<>(ShardTable.class);

    private final Map<Reader, LmdbView> viewsByReader = new EnumMap<>(Reader.class);

    /** All views. The first is the event loop's. */
    private final List<LmdbView> views = new ArrayList<>();

    private final ByteBuffer keyBuffer = ByteBuffer.allocateDirect(512);
    private final AccessTrace trace;
    private final ResidentView residentView;
    private final AccessTrace.Recorder writeTrace;
    private final long pageBytes;
    private final long mapMaxBytes;
    private volatile long mapBytes;
    private volatile long endBytes;
    private volatile TableUsage lastUsage = new TableUsage(0, 0, 0);
    private @Nullable Observer observer;
    private boolean isClosed;
    private int activeBackups;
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

    private LmdbTables(Env<ByteBuffer> env, FileChannel file, long mapMaxBytes, AccessTrace trace) {
        this.file = file;
        this.trace = trace;
        this.writeTrace = trace.recorder(VIEW_COUNT);
        this.env = env;
        this.mapMaxBytes = mapMaxBytes;
        for (ShardTable table : ShardTable.values()) {
            tables.put(table, env.openDbi(table.tableName(), DbiFlags.MDB_CREATE));
        }
        catalogue = env.openDbi((String) null);
        pageBytes = env.stat().pageSize;
        while (views.size() < VIEW_COUNT) {
            views.add(new LmdbView(env.txnRead(), tables, trace.recorder(views.size()), pageBytes));
        }
        for (Reader reader : Reader.values()) {
            viewsByReader.put(reader, views.get(viewsByReader.size()));
        }
        mapBytes = env.info().mapSize;
        residentView = new ResidentView(view(Reader.MAILBOX));
        showLastCommit();
    }

    /**
     * Opens the environment in a directory, which is created if necessary.
     *
     * @throws IOException if LMDB cannot open its files
     */
    static LmdbTables open(Path directory, StorageSettings settings) throws IOException {
        return open(directory, settings, new AccessTrace(null));
    }

    static LmdbTables open(Path directory, StorageSettings settings, AccessTrace trace)
            throws IOException {
        Files.createDirectories(directory);
        Env<ByteBuffer> env = null;
        FileChannel file = null;
        try {
            env =
                    Env.create()
                            .setMapSize(settings.mapSize().initialBytes())
                            .setMaxDbs(MAX_TABLES)
                            .setMaxReaders(MAX_READERS)
                            .open(directory.toFile(), EnvFlags.MDB_NOTLS, EnvFlags.MDB_NORDAHEAD);
            file = FileChannel.open(directory.resolve(FILE_NAME));
            return new LmdbTables(env, file, settings.mapSize().maxBytes(), trace);
        } catch (IOException | LmdbException e) {
            if (env != null) {
                env.close();
            }
            if (file != null) {
                file.close();
            }
            if (e instanceof LmdbException lmdbError) {
                StorageErrors.throwIfCorruption(lmdbError);
                throw new IOException(StorageErrors.reason(lmdbError), e);
            }
            throw e;
        }
    }

    @Override
    public LmdbView view(Reader reader) {
        return Objects.requireNonNull(viewsByReader.get(reader));
    }

    @Override
    public ResidentView pointReadView() {
        return residentView;
    }

    /** Prepares all that the event loop needs, so that it does not have to call LMDB. */
    private void showLastCommit() {
        PinnedCommit commit = null;
        try {
            if (!isClosed) {
                endBytes = findEndBytes();
                commit = PinnedCommit.open(env, catalogue, endBytes);
                lastUsage = commit == null ? usage(Reader.COMMIT) : commit.usage();
            }
        } catch (LmdbException | UncheckedIOException | CorruptShardException e) {
            LOG.log(System.Logger.Level.DEBUG, "the next read will report this error", e);
        } finally {
            residentView.show(commit);
        }
    }

    @Override
    public byte @Nullable [] checkPages(ShardTable table, byte[] from, int maxRows, long maxBytes) {
        try {
            return validatePages(table, from, maxRows, maxBytes);
        } catch (CorruptShardException _) {
            // A commit may have been writing a meta page, so only a check between commits counts.
            synchronized (this) {
                return validatePages(table, from, maxRows, maxBytes);
            }
        }
    }

    /** The open view keeps LMDB from reusing the pages of its commit and of later ones. */
    private byte @Nullable [] validatePages(
            ShardTable table, byte[] from, int maxRows, long maxBytes) {
        LmdbView view = view(Reader.BACKGROUND);
        view.open();
        try {
            return new PageValidator(file).check(table, from, maxRows, maxBytes);
        } finally {
            view.close();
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
    LmdbView snapshotView() {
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
        withAllViewsLocked(() -> {
            for (int i = 0; i < VIEW_COUNT; i++) {
                views.get(i).swapEnvironments(other.views.get(i));
            }
            Env<ByteBuffer> ownEnv = env;
            Map<ShardTable, Dbi<ByteBuffer>> ownTables = tables;
            FileChannel ownFile = file;
            file = other.file;
            other.file = ownFile;
            env = other.env;
            tables = other.tables;
            catalogue = other.catalogue;
            other.env = ownEnv;
            other.tables = ownTables;
            mapBytes = other.mapBytes;
        });
    }

    /** Whether a backup is using the current file and its memory map. */
    synchronized boolean isBackingUp() {
        return activeBackups > 0;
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
        long targetBytes = Math.min(mapMaxBytes, Long.highestOneBit(endBytes() + bytes) << 1);
        if (targetBytes > mapBytes && !isClosed) {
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
            try (Txn<ByteBuffer> transaction = env.txnWrite()) {
                writeValidator = validatesWrites ? new WriteValidator(file) : null;
                changes.accept(new WriteTransaction(transaction));
                transaction.commit();
                return;
            } catch (Env.MapFullException e) {
                if (!growMap()) {
                    throw new IOException("LMDB's map is full", e);
                }
            } catch (LmdbException e) {
                StorageErrors.throwIfCorruption(e);
                throw new IOException("LMDB could not commit", e);
            } finally {
                writeTrace.clear();
                // A commit that reports a failure may still have taken effect.
                showLastCommit();
            }
        }
    }

    final class WriteTransaction implements Transaction {

        private final Txn<ByteBuffer> transaction;

        WriteTransaction(Txn<ByteBuffer> transaction) {
            this.transaction = transaction;
        }

        private Dbi<ByteBuffer> table(ShardTable table) {
            return Objects.requireNonNull(tables.get(table));
        }

        @Override
        public void put(ShardTable table, byte[] key, byte[] bytes, int from, int length) {
            table(table)
                    .reserve(transaction, toKeyBuffer(table, key), length)
                    .put(bytes, from, length);
        }

        /** Adds a row after all others of its table, and fills pages completely. */
        void append(ShardTable table, ByteBuffer key, ByteBuffer value) {
            table(table).put(transaction, key, value, PutFlags.MDB_APPEND);
        }

        @Override
        public void remove(ShardTable table, byte[] key) {
            table(table).delete(transaction, toKeyBuffer(table, key));
        }

        @Override
        public void clear(ShardTable table) {
            table(table).drop(transaction);
        }
    }

    private ByteBuffer toKeyBuffer(ShardTable table, byte[] key) {
        if (writeValidator != null) {
            writeValidator.check(table, key);
        }
        writeTrace.record(table, keyBuffer.clear().put(key).flip());
        return keyBuffer;
    }

    /** Doubles the memory map, up to its limit. Returns false if it is already at the limit. */
    private boolean growMap() {
        long newMapBytes = Math.min(2 * mapBytes, mapMaxBytes);
        if (newMapBytes <= mapBytes) {
            return false;
        }
        growMap(newMapBytes);
        LOG.log(System.Logger.Level.INFO, "the map has grown to " + newMapBytes + " bytes");
        return true;
    }

    /** Resizes the memory map once all readers have finished. The caller must have no view open. */
    void growMap(long bytes) {
        withAllViewsLocked(() -> {
            env.setMapSize(bytes);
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
            try {
                task.run();
            } finally {
                showLastCommit();
            }
        } finally {
            views.forEach(LmdbView::unlock);
        }
    }

    /** Corrupts the last byte of a row. For tests. */
    void corruptRow(ShardTable table, byte[] key) {
        try (Txn<ByteBuffer> transaction = env.txnWrite()) {
            Dbi<ByteBuffer> dbi = Objects.requireNonNull(tables.get(table));
            ByteBuffer stored = dbi.get(transaction, toKeyBuffer(table, key));
            byte[] bytes = new byte[stored.remaining()];
            stored.get(bytes);
            bytes[bytes.length - 1] ^= 1;
            new WriteTransaction(transaction).put(table, key, bytes, 0, bytes.length);
            transaction.commit();
        }
        showLastCommit();
    }

    @Override
    public long mapBytes() {
        return mapBytes;
    }

    @Override
    public long endBytes() {
        return endBytes;
    }

    private long findEndBytes() {
        return (env.info().lastPageNumber + 1) * pageBytes;
    }

    @Override
    public TableUsage usage(Reader reader) {
        if (reader == Reader.MAILBOX) {
            return lastUsage;
        }
        LmdbView view = view(reader);
        view.open();
        try {
            long pages =
                    pages(env.stat())
                            + tables.keySet().stream()
                                    .mapToLong(table -> pages(view.stat(table)))
                                    .sum();
            EnvInfo info = env.info();
            return new TableUsage(
                    view.stat(ShardTable.RECORDS).entries,
                    pages * pageBytes,
                    (info.lastPageNumber + 1) * pageBytes);
        } finally {
            view.close();
        }
    }

    private static long pages(Stat stat) {
        return stat.branchPages + stat.leafPages + stat.overflowPages;
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        if (observer != null) {
            observer.onAbort("the node is stopping");
        }
        withAllViewsLocked(() -> {
            views.forEach(LmdbView::dispose);
            env.close();
        });
        trace.close();
        try {
            file.close();
        } catch (IOException e) {
            LOG.log(System.Logger.Level.WARNING, "the data file could not be closed", e);
        }
    }
}

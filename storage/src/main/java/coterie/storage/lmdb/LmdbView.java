package coterie.storage.lmdb;

import coterie.storage.ShardTable;
import coterie.storage.codec.KeyCodec;
import coterie.storage.core.ClosedStoreException;
import coterie.storage.core.CorruptShardException;
import coterie.storage.core.SortedTables;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.lmdbjava.Cursor;
import org.lmdbjava.Dbi;
import org.lmdbjava.GetOp;
import org.lmdbjava.LmdbException;
import org.lmdbjava.Stat;
import org.lmdbjava.Txn;

/**
 * A reusable LMDB read transaction. It is renewed to view the last commit, and reset afterwards so
 * that it pins no pages while idle. Its lock excludes readers while the map grows or the
 * environment closes. Each view has one regular user, so the lock is normally uncontended.
 */
final class LmdbView implements SortedTables.View {

    /** A value of this size fits into half a page, together with the longest key. */
    private static final int MAX_ALWAYS_INLINE_BYTES = 1_500;

    private final ReentrantLock lock = new ReentrantLock();
    private Txn<ByteBuffer> transaction;
    private Map<ShardTable, Dbi<ByteBuffer>> tables;
    private final ByteBuffer keyBuffer = ByteBuffer.allocateDirect(KeyCodec.MAX_HINT_BYTES + 2);
    private final AccessTrace.Recorder trace;
    private final boolean hasNativePageSize;

    /**
     * Every read needs a cursor of the checksums for a moment, and opening one costs more than the
     * read.
     */
    private @Nullable LmdbCursor checksumCursor;

    private boolean isChecksumCursorCurrent;
    private boolean isUsable = true;

    /**
     * Creates a closed view.
     *
     * @param transaction a read transaction for this view's exclusive use
     */
    LmdbView(
            Txn<ByteBuffer> transaction,
            Map<ShardTable, Dbi<ByteBuffer>> tables,
            AccessTrace.Recorder trace,
            long pageBytes) {
        this.hasNativePageSize = pageBytes == MappedMemory.PAGE_BYTES;
        this.trace = trace;
        this.transaction = transaction;
        this.tables = tables;
        transaction.reset();
    }

    @SuppressWarnings("LockNotBeforeTry") // close() unlocks
    @Override
    public void open() {
        lock.lock();
        if (!isUsable) {
            lock.unlock();
            throw new ClosedStoreException();
        }
        try {
            transaction.renew();
        } catch (LmdbException e) {
            lock.unlock();
            throw readError(e);
        }
    }

    @Override
    public void close() {
        isChecksumCursorCurrent = false;
        trace.clear();
        transaction.reset();
        lock.unlock();
    }

    private static RuntimeException readError(LmdbException e) {
        StorageErrors.throwIfCorruption(e);
        return new UncheckedIOException(new IOException("LMDB cannot be read", e));
    }

    private Dbi<ByteBuffer> table(ShardTable table) {
        return Objects.requireNonNull(tables.get(table));
    }

    @Override
    public @Nullable ByteBuffer get(ShardTable table, byte[] key) {
        try {
            trace.record(table, keyBuffer.clear().put(key).flip());
            ByteBuffer value = table(table).get(transaction, keyBuffer);
            return value == null ? null : loaded(value);
        } catch (LmdbException e) {
            throw readError(e);
        }
    }

    /** LMDB does not touch a value that has pages of its own. See {@link MappedMemory}. */
    private ByteBuffer loaded(ByteBuffer value) {
        if (value.remaining() > MAX_ALWAYS_INLINE_BYTES) {
            MappedMemory.load(value);
            checkOverflowPage(MappedMemory.addressOf(value) - LmdbPage.HEADER_BYTES);
        }
        return value;
    }

    /**
     * A write over a large value frees as many pages as its header says, so a value with a corrupt
     * header cannot be repaired in place. No inline value directly follows a header.
     */
    private void checkOverflowPage(long address) {
        if (hasNativePageSize
                && address % MappedMemory.PAGE_BYTES == 0
                && MappedMemory.range(address, LmdbPage.HEADER_BYTES).get(ValueLayout.JAVA_CHAR, 10)
                        != LmdbPage.OVERFLOW) {
            throw new CorruptShardException("the page of a large value has a wrong type");
        }
    }

    @Override
    public SortedTables.Cursor cursor(ShardTable table) {
        try {
            if (table != ShardTable.CHECKSUMS) {
                return new LmdbCursor(table);
            }
            if (checksumCursor == null) {
                checksumCursor = new LmdbCursor(table);
            } else if (!isChecksumCursorCurrent) {
                checksumCursor.cursor.renew(transaction);
            }
            isChecksumCursorCurrent = true;
            return checksumCursor;
        } catch (LmdbException e) {
            throw readError(e);
        }
    }

    private void closeChecksumCursor() {
        if (checksumCursor != null) {
            checksumCursor.cursor.close();
            checksumCursor = null;
        }
    }

    private final class LmdbCursor implements SortedTables.Cursor {

        private final ShardTable table;
        private final Cursor<ByteBuffer> cursor;

        LmdbCursor(ShardTable table) {
            this.table = table;
            this.cursor = table(table).openCursor(transaction);
        }

        @Override
        public boolean seek(byte[] key) {
            // A peer may request a listing that starts at a position longer than any valid key.
            ByteBuffer start =
                    key.length <= keyBuffer.capacity()
                            ? keyBuffer.clear()
                            : ByteBuffer.allocateDirect(key.length);
            try {
                trace.record(table, start.put(key).flip());
                return cursor.get(start, GetOp.MDB_SET_RANGE);
            } catch (LmdbException e) {
                throw readError(e);
            }
        }

        @Override
        public boolean next() {
            try {
                trace.record(table, cursor.key());
                return cursor.next();
            } catch (LmdbException e) {
                throw readError(e);
            }
        }

        @Override
        public boolean seekBefore(byte[] key) {
            try {
                return seek(key) ? cursor.prev() : cursor.last();
            } catch (LmdbException e) {
                throw readError(e);
            }
        }

        @Override
        public boolean previous() {
            try {
                trace.record(table, cursor.key());
                return cursor.prev();
            } catch (LmdbException e) {
                throw readError(e);
            }
        }

        @Override
        public ByteBuffer key() {
            return cursor.key();
        }

        @Override
        public ByteBuffer value() {
            return loaded(cursor.val());
        }

        @Override
        public void close() {
            if (table != ShardTable.CHECKSUMS) {
                cursor.close();
            }
        }
    }

    /** A table's entry and page counts in this view. */
    Stat stat(ShardTable table) {
        try {
            return table(table).stat(transaction);
        } catch (LmdbException e) {
            throw readError(e);
        }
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

    /**
     * Exchanges the environments that the two views read. Both views must be closed, and this one
     * locked.
     */
    void swapEnvironments(LmdbView other) {
        closeChecksumCursor();
        other.closeChecksumCursor();
        Txn<ByteBuffer> ownTransaction = transaction;
        Map<ShardTable, Dbi<ByteBuffer>> ownTables = tables;
        transaction = other.transaction;
        tables = other.tables;
        other.transaction = ownTransaction;
        other.tables = ownTables;
    }

    /** Ends the transaction permanently. The caller must hold the lock. */
    void dispose() {
        isUsable = false;
        closeChecksumCursor();
        transaction.renew(); // closing a reset transaction would not free it
        transaction.close();
    }
}

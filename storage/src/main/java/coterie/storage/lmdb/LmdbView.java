package coterie.storage.lmdb;

import coterie.storage.codec.KeyCodec;
import coterie.storage.core.ClosedStoreException;
import coterie.storage.core.SortedTables;
import coterie.storage.table.ShardTable;
import java.io.IOException;
import java.io.UncheckedIOException;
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

    private final ReentrantLock lock = new ReentrantLock();
    private Txn<ByteBuffer> transaction;
    private Map<ShardTable, Dbi<ByteBuffer>> tables;
    private final ByteBuffer keyBuffer = ByteBuffer.allocateDirect(KeyCodec.MAX_HINT_BYTES);
    private boolean isUsable = true;

    /**
     * Creates a closed view.
     *
     * @param transaction a read transaction for this view's exclusive use
     */
    LmdbView(Txn<ByteBuffer> transaction, Map<ShardTable, Dbi<ByteBuffer>> tables) {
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
        transaction.reset();
        lock.unlock();
    }

    private static UncheckedIOException readError(LmdbException e) {
        return new UncheckedIOException(new IOException("LMDB cannot be read", e));
    }

    private Dbi<ByteBuffer> table(ShardTable table) {
        return Objects.requireNonNull(tables.get(table));
    }

    @Override
    public @Nullable ByteBuffer get(ShardTable table, byte[] key) {
        try {
            return table(table).get(transaction, keyBuffer.clear().put(key).flip());
        } catch (LmdbException e) {
            throw readError(e);
        }
    }

    @Override
    public SortedTables.Cursor cursor(ShardTable table) {
        try {
            return new LmdbCursor(table(table).openCursor(transaction), keyBuffer);
        } catch (LmdbException e) {
            throw readError(e);
        }
    }

    private record LmdbCursor(Cursor<ByteBuffer> cursor, ByteBuffer keyBuffer)
            implements SortedTables.Cursor {

        @Override
        public boolean seek(byte[] key) {
            // A peer may request a listing that starts at a position longer than any valid key.
            ByteBuffer start =
                    key.length <= keyBuffer.capacity()
                            ? keyBuffer.clear()
                            : ByteBuffer.allocateDirect(key.length);
            try {
                return cursor.get(start.put(key).flip(), GetOp.MDB_SET_RANGE);
            } catch (LmdbException e) {
                throw readError(e);
            }
        }

        @Override
        public boolean next() {
            try {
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
            return cursor.val();
        }

        @Override
        public void close() {
            cursor.close();
        }
    }

    /** A table's entry and page counts in this view. */
    Stat stat(ShardTable table) {
        return table(table).stat(transaction);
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
        transaction.renew(); // closing a reset transaction would not free it
        transaction.close();
    }
}

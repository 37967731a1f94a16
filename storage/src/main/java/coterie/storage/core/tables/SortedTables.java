package coterie.storage.core.tables;

import coterie.storage.scan.ShardTable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The ordered key-value tables of a shard, each sorted by unsigned key bytes. Reads use
 * point-in-time views, and writes use transactions that are atomic across crashes.
 */
public interface SortedTables extends AutoCloseable {

    /** The readers of the tables. Each has its own view, and is used by one thread at a time. */
    enum Reader {
        /** Point reads on the shard's event loop. */
        MAILBOX,
        /** Scans and listings. */
        BACKGROUND,
        /** Reads by the shard's writer thread. */
        WRITER,
        /** Reads of the last commit while the next one is prepared. */
        COMMIT
    }

    /** A reusable view, which its reader opens and closes repeatedly. */
    interface View {

        /**
         * Takes a snapshot of the last committed transaction.
         *
         * @throws ClosedStoreException if the tables have been closed
         */
        void open();

        void close();

        /**
         * Returns the key's value, or null. The buffer is valid until the next {@code get} on this
         * view.
         */
        @Nullable ByteBuffer get(ShardTable table, byte[] key);

        /**
         * Opens a cursor that is positioned before the first row. It must be closed before the
         * view. Only one cursor of the checksums may be open, and it must begin with a seek.
         */
        Cursor cursor(ShardTable table);

        /** Reads the pages that a change of the row needs, which exclude most of a large value. */
        default void touch(ShardTable table, byte[] key) {
            var _ = get(table, key);
        }

        /** Announces reads of this open view, in the place of those that were announced before. */
        default void expect(UpcomingReads reads) {}
    }

    /**
     * A position in a table. Its key and value are valid until it moves, and slices of them until
     * the view is closed.
     */
    interface Cursor extends AutoCloseable {

        /** Moves to the first row at or after the key, and returns false if there is none. */
        boolean seek(byte[] key);

        /** Moves to the last row before the key, and returns false if there is none. */
        boolean seekBefore(byte[] key);

        boolean next();

        boolean previous();

        ByteBuffer key();

        ByteBuffer value();

        @Override
        void close();
    }

    /** Receives the changes of a transaction. */
    interface Transaction {

        /** Inserts or replaces a row, whose value is the given range of {@code bytes}. */
        void put(ShardTable table, byte[] key, byte[] bytes, int offset, int length);

        void remove(ShardTable table, byte[] key);

        /** Stores a row, or removes it if the value is null. */
        default void putOrRemove(ShardTable table, byte[] key, byte @Nullable [] value) {
            if (value == null) {
                remove(table, key);
            } else {
                put(table, key, value, 0, value.length);
            }
        }

        /** Removes all rows. */
        void clear(ShardTable table);

        /** Announces the rows that the following changes affect, as reads of the last commit. */
        default void expect(UpcomingReads reads) {}
    }

    View view(Reader reader);

    /**
     * The view for point reads, which may throw a {@link WouldBlockException}. Its cursors can only
     * seek.
     */
    default View pointReadView() {
        return view(Reader.MAILBOX);
    }

    /**
     * Validates the pages that a cursor would follow from a key until it reaches either limit. It
     * uses the background reader's view, which must not be open.
     *
     * @return the first key beyond the limits, or null at the end of the table
     * @throws CorruptShardException if a page is invalid
     */
    default byte @Nullable [] checkPages(
            ShardTable table, byte[] from, int maxRows, long maxBytes) {
        return null;
    }

    /**
     * Runs and syncs one transaction.
     *
     * @param changes is run again if the memory map had to grow
     * @throws IOException if the commit failed; nothing is stored unless the failure came at the
     *     very end of the sync
     */
    void commit(Consumer<Transaction> changes) throws IOException;

    /**
     * Whether a backup holds a view open, so that commits cannot reuse the pages that they free.
     */
    default boolean isPinned() {
        return false;
    }

    /** Null unless a backup has taken its snapshot. It never waits. */
    default @Nullable BackupHold backupHold() {
        return null;
    }

    /** Returns the space usage of the last commit. It never waits for the disk. */
    TableUsage usage();

    /** Returns the end offset of the last page; see {@link TableUsage}. */
    default long endBytes() {
        return usage().endBytes();
    }

    /**
     * Returns the current size of the memory map, up to which the tables can grow without a resize.
     */
    long mapBytes();

    /** Waits for open views to be released, and then closes the tables. */
    @Override
    void close();
}

package coterie.storage.core;

import coterie.storage.table.ShardTable;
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
        /** Reads of single keys. */
        MAILBOX,
        /** Scans and listings. */
        BACKGROUND,
        /** Whoever changes the shard. */
        WRITER
    }

    /** A reusable view, which its reader opens and closes repeatedly. */
    interface View {

        /**
         * Looks at the tables as the last transaction left them.
         *
         * @throws ClosedStoreException if they have been closed
         */
        void open();

        void close();

        /** The value under a key, good until the next request, or null. */
        @Nullable ByteBuffer get(ShardTable table, byte[] key);

        /** A cursor before the first row; to be closed before the view is. */
        Cursor cursor(ShardTable table);
    }

    /** A position in a table. Its key and value are valid until it moves. */
    interface Cursor extends AutoCloseable {

        /** Goes to the first row whose key is not less; false if there is none. */
        boolean seek(byte[] key);

        /** Goes to the last row whose key is less; false if there is none. */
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

        /** Puts a row there, or in the place of one, with the bytes from there on as its value. */
        void put(ShardTable table, byte[] key, byte[] bytes, int offset, int length);

        void remove(ShardTable table, byte[] key);

        /** Removes all rows. */
        void clear(ShardTable table);
    }

    View view(Reader reader);

    /**
     * Makes one transaction, and syncs it.
     *
     * @param changes run again where the tables had to be made larger first
     * @throws IOException if nothing was stored, unless it was the very end of the sync that failed
     */
    void commit(Consumer<Transaction> changes) throws IOException;

    /** How the tables are filled, as a reader sees it that has not opened its view. */
    TableUsage usage(Reader reader);

    /** Where the last page ends, see {@link TableUsage}. Quickly answered; the writer asks. */
    long endBytes();

    /** Up to where they may grow before they have to be made larger. */
    long mapBytes();

    /** Waits for readers to leave, and closes. */
    @Override
    void close();
}

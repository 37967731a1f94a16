package coterie.storage.core;

import coterie.ring.Key;
import coterie.storage.RecordLookup;
import coterie.storage.binary.MalformedException;
import coterie.storage.codec.KeyCodec;
import coterie.storage.codec.RecordCodec;
import coterie.storage.table.Rows;
import coterie.storage.table.ShardTable;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A reusable view of the tables' last commit, for one reader. It decodes records and counts corrupt
 * ones.
 */
final class ReadView implements AutoCloseable, Rows {

    private final Tables tables;
    private final SortedTables.View view;

    ReadView(Tables tables, SortedTables.View view) {
        this.tables = tables;
        this.view = view;
    }

    /**
     * Takes the view, to be given back by {@link #close}.
     *
     * @throws ClosedStoreException if the store has been closed
     */
    ReadView open() {
        view.open();
        return this;
    }

    @Override
    public void close() {
        view.close();
    }

    /** What the tables hold under a record's key. */
    RecordLookup record(byte[] recordKey) {
        ByteBuffer stored = view.get(ShardTable.RECORDS, recordKey);
        return stored == null ? RecordLookup.Missing.MISSING : decode(recordKey, stored);
    }

    /** The record in these bytes, which are good until the view ends. */
    RecordLookup decode(byte[] recordKey, ByteBuffer stored) {
        try {
            return new RecordLookup.Found(RecordCodec.decode(stored));
        } catch (MalformedException _) {
            tables.corruptionCount().increment();
            tables.corruptionReports().report(recordKey);
            return RecordLookup.Corrupt.CORRUPT;
        }
    }

    /** The key in the bytes of a record's key. */
    static Key keyOf(byte[] recordKey) throws MalformedException {
        return KeyCodec.decodeRecordKey(ByteBuffer.wrap(recordKey));
    }

    /** A cursor over a table in this view; to be closed before the view is. */
    SortedTables.Cursor cursor(ShardTable table) {
        return view.cursor(table);
    }

    @Override
    public @Nullable ByteBuffer get(ShardTable table, byte[] key) {
        return view.get(table, key);
    }

    @Override
    public void walk(ShardTable table, byte[] from, Visitor visitor) {
        try (SortedTables.Cursor cursor = view.cursor(table)) {
            boolean found = cursor.seek(from);
            while (found && visitor.visit(cursor.key(), cursor.value())) {
                found = cursor.next();
            }
        }
    }

    @Override
    public void reportCorruption(ShardTable table, MalformedException cause) {
        tables.reportCorruption(table, cause);
    }
}

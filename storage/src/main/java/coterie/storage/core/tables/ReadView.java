package coterie.storage.core.tables;

import coterie.ring.Key;
import coterie.storage.binary.MalformedException;
import coterie.storage.codec.KeyCodec;
import coterie.storage.row.RecordLookup;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.Rows;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A reusable view of the tables' last commit, for one reader. It verifies rows, decodes records and
 * counts corrupt ones. Any read may throw a {@link CorruptShardException}.
 */
public final class ReadView implements AutoCloseable, Rows {

    private final Tables tables;
    private final SortedTables.View view;
    private boolean hasChecksums;

    ReadView(Tables tables, SortedTables.View view) {
        this.tables = tables;
        this.view = view;
    }

    /** Wraps a view that its owner has opened, and will close. */
    public static ReadView ofOpen(Tables tables, SortedTables.View view) {
        ReadView wrapped = new ReadView(tables, view);
        tables.requireNoFatalCorruption();
        wrapped.hasChecksums = tables.checksums().appliesTo(view);
        return wrapped;
    }

    /**
     * Opens a snapshot, which {@link #close} releases.
     *
     * @throws ClosedStoreException if the store has been closed
     */
    public ReadView open() {
        tables.requireNoFatalCorruption();
        // Read the flag before opening the snapshot. In the other order, checksums could be enabled
        // in between, and reads would look for them in a snapshot that has none.
        boolean isEnabled = tables.checksums().isEnabled();
        view.open();
        hasChecksums = isEnabled;
        return this;
    }

    @Override
    public void close() {
        view.close();
    }

    public RecordLookup record(byte[] recordKey) {
        return record(recordKey, RecordDecoder.UNCACHED);
    }

    public RecordLookup record(byte[] recordKey, RecordDecoder decoder) {
        ByteBuffer stored = get(ShardTable.RECORDS, recordKey);
        return stored == null ? RecordLookup.Missing.MISSING : decode(recordKey, stored, decoder);
    }

    /** Like {@link #record}, for the writer. See {@link RowChecksums#isNewRecord}. */
    public RecordLookup recordToUpdate(byte[] recordKey, RecordDecoder decoder) {
        return isNewRecord(view, recordKey)
                ? RecordLookup.Missing.MISSING
                : record(recordKey, decoder);
    }

    /** Returns a read that touches the pages that {@link #recordToUpdate} needs. */
    public Consumer<SortedTables.View> upcomingUpdate(byte[] recordKey) {
        return prefetcher -> {
            if (!isNewRecord(prefetcher, recordKey)) {
                UpcomingReads.row(ShardTable.RECORDS, recordKey).accept(prefetcher);
            }
        };
    }

    private boolean isNewRecord(SortedTables.View from, byte[] recordKey) {
        return hasChecksums && tables.checksums().isNewRecord(from, recordKey);
    }

    /**
     * Decodes a stored record, and reports it if it is corrupt. The buffer is valid only while the
     * view is open.
     */
    public RecordLookup decode(byte[] recordKey, ByteBuffer stored) {
        return decode(recordKey, stored, RecordDecoder.UNCACHED);
    }

    private RecordLookup decode(byte[] recordKey, ByteBuffer stored, RecordDecoder decoder) {
        try {
            return new RecordLookup.Found(decoder.decode(recordKey, stored));
        } catch (MalformedException e) {
            reportCorruption(ShardTable.RECORDS, e);
            tables.corruptionReports().report(recordKey);
            return RecordLookup.Corrupt.CORRUPT;
        }
    }

    public static Key keyOf(byte[] recordKey) throws MalformedException {
        return KeyCodec.decodeRecordKey(ByteBuffer.wrap(recordKey));
    }

    /** Opens a cursor, which must be closed before this view. */
    public SortedTables.Cursor cursor(ShardTable table) {
        return hasChecksums ? new VerifyingCursor(view, table) : view.cursor(table);
    }

    SortedTables.Cursor unverifiedCursor(ShardTable table) {
        return view.cursor(table);
    }

    /** See {@link SortedTables.View#expect}. */
    public void expect(UpcomingReads reads) {
        view.expect(reads);
    }

    @Override
    public @Nullable ByteBuffer get(ShardTable table, byte[] key) {
        return hasChecksums ? tables.checksums().get(view, table, key) : view.get(table, key);
    }

    @Override
    public void walk(ShardTable table, byte[] from, Visitor visitor) {
        try (SortedTables.Cursor cursor = cursor(table)) {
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

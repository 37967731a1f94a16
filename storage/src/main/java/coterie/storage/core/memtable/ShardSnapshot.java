package coterie.storage.core.memtable;

import coterie.storage.core.tables.CorruptShardException;
import coterie.storage.core.tables.ReadView;
import coterie.storage.core.tables.ShardState;
import coterie.storage.core.tables.SortedTables;
import coterie.storage.core.tables.Tables;
import coterie.storage.scan.ShardTable;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The part of a shard's snapshot that is not in its tables. The rest is a view of the tables that
 * was opened during the same {@code WritePause}, or after the same {@code Engine.Flush}.
 *
 * <p>A pause need not wait for a flush, because the memtables hide any rows that a flush in
 * progress has yet to replace.
 */
public final class ShardSnapshot {

    private final Tables tables;
    private final OverlayStack memtables;
    private final @Nullable ShardState state;

    /** Receives a row, which is valid only during the call. */
    public interface RowVisitor {
        void visit(byte[] key, ByteBuffer value) throws IOException;
    }

    /**
     * @param memtables must not change any more
     * @param state null if the tables have the current state
     */
    public ShardSnapshot(Tables tables, OverlayStack memtables, @Nullable ShardState state) {
        this.tables = tables;
        this.memtables = memtables;
        this.state = state;
    }

    /** Visits the rows of a table in key order. */
    public void forEachRow(SortedTables.View view, ShardTable table, RowVisitor visitor)
            throws IOException {
        if (table == ShardTable.SHARD && state != null) {
            visitor.visit(Tables.STATE_KEY, ByteBuffer.wrap(state.encode()));
            return;
        }

        try (MergingCursor cursor =
                new MergingCursor(
                        memtables,
                        ReadView.ofOpen(tables, view),
                        table,
                        MergingCursor.ANY_PREFIX,
                        new byte[1])) {
            while (cursor.next()) {
                ByteBuffer value = cursor.value();
                if (value != null) {
                    visitor.visit(cursor.key(), value);
                }
            }
        } catch (CorruptShardException e) {
            tables.reportFatalCorruption(e);
            throw new IOException("a shard is corrupt: " + e.getMessage(), e);
        }
    }

    /** The number of rows in the memtables, some of which replace or remove rows of the tables. */
    public long bufferedRows() {
        return memtables.layers().stream().mapToLong(layer -> ((Memtable) layer).rowCount()).sum();
    }
}

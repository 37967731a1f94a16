package coterie.storage.core.memtable;

import coterie.storage.binary.MalformedException;
import coterie.storage.core.tables.ReadView;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.Row;
import coterie.storage.table.Rows;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** A merged view of the LMDB tables and the overlays above them. */
public final class LayeredRows implements Rows {

    private final OverlayStack overlays;
    private final ReadView view;

    /**
     * @param overlays must be obtained before the view is opened, so that a concurrent flush cannot
     *     hide rows
     */
    public LayeredRows(OverlayStack overlays, ReadView view) {
        this.overlays = overlays;
        this.view = view;
    }

    @Override
    public @Nullable ByteBuffer get(ShardTable table, byte[] key) {
        Row row = overlays.row(table, key);
        return row == null ? view.get(table, key) : row.buffer();
    }

    @Override
    public void walk(ShardTable table, byte[] from, Visitor visitor) {
        try (MergingCursor cursor =
                new MergingCursor(overlays, view, table, MergingCursor.ANY_PREFIX, from)) {
            while (cursor.next()) {
                ByteBuffer value = cursor.value();
                if (value != null && !visitor.visit(ByteBuffer.wrap(cursor.key()), value)) {
                    return;
                }
            }
        }
    }

    @Override
    public void reportCorruption(ShardTable table, MalformedException cause) {
        view.reportCorruption(table, cause);
    }
}

package coterie.storage.core;

import coterie.storage.binary.MalformedException;
import coterie.storage.table.Row;
import coterie.storage.table.Rows;
import coterie.storage.table.ShardTable;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** A merged view of the LMDB tables and the overlays above them. */
final class LayeredRows implements Rows {

    private final OverlayStack above;
    private final ReadView beneath;

    /**
     * @param above taken before the view was
     */
    LayeredRows(OverlayStack above, ReadView beneath) {
        this.above = above;
        this.beneath = beneath;
    }

    @Override
    public @Nullable ByteBuffer get(ShardTable table, byte[] key) {
        Row row = above.row(table, key);
        return row == null ? beneath.get(table, key) : row.buffer();
    }

    @Override
    public void walk(ShardTable table, byte[] from, Visitor visitor) {
        try (MergingCursor walk =
                new MergingCursor(above, beneath, table, MergingCursor.ANY_PREFIX, from)) {
            while (walk.next()) {
                ByteBuffer value = walk.value();
                if (value != null && !visitor.visit(ByteBuffer.wrap(walk.key()), value)) {
                    return;
                }
            }
        }
    }

    @Override
    public void damaged(ShardTable table, MalformedException cause) {
        beneath.damaged(table, cause);
    }
}

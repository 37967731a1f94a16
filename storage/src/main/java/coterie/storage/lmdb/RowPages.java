package coterie.storage.lmdb;

import coterie.storage.ShardTable;
import coterie.storage.core.SortedTables;
import coterie.storage.core.Tables;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Touches the pages that a read of one row needs. */
final class RowPages {

    /** Written only so that the JIT compiler cannot eliminate the page accesses. */
    @SuppressWarnings("unused")
    private static volatile int blackhole;

    private RowPages() {}

    /** Brings a row into memory, through a view that is closed. */
    static void loadRow(SortedTables.View view, ShardTable table, byte[] key) {
        view.open();
        try {
            touchRow(view, table, key);
        } finally {
            view.close();
        }
    }

    /** Touches every page of a row and of its checksum. */
    static void touchRow(SortedTables.View view, ShardTable table, byte[] key) {
        boolean isChecksum = table == ShardTable.CHECKSUMS;
        if (!isChecksum) {
            touchPages(view.get(table, key));
        }
        try (SortedTables.Cursor checksums = view.cursor(ShardTable.CHECKSUMS)) {
            if (checksums.seek(isChecksum ? key : Tables.checksumKey(table, key))) {
                touchPages(checksums.value());
            }
        }
    }

    private static void touchPages(@Nullable ByteBuffer value) {
        if (value != null && value.limit() > 0) {
            int sum = value.get(value.limit() - 1);
            for (int offset = 0; offset < value.limit(); offset += MappedMemory.PAGE_BYTES) {
                sum += value.get(offset);
            }
            blackhole = sum;
        }
    }
}

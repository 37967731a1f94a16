package coterie.storage.lmdb;

import coterie.storage.ShardTable;
import coterie.storage.core.SortedTables;
import coterie.storage.core.Tables;

/** Touches the pages that a read of one row needs. */
final class RowPages {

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
            var _ = view.get(table, key);
        }
        try (SortedTables.Cursor checksums = view.cursor(ShardTable.CHECKSUMS)) {
            if (checksums.seek(isChecksum ? key : Tables.checksumKey(table, key))) {
                var _ = checksums.value();
            }
        }
    }
}

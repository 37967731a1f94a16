package coterie.storage.lmdb.page;

import coterie.storage.scan.ShardTable;
import java.nio.channels.FileChannel;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Validates the pages that one transaction is about to change. Writes come in key order, so one
 * check serves all that fall into the same few rows.
 */
public final class WriteValidator {

    // About one leaf page.
    private static final int ROWS_PER_CHECK = 64;
    private static final long BYTES_PER_CHECK = 4_096;

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Range(byte[] first, byte @Nullable [] last) {
        boolean contains(byte[] key) {
            return Arrays.compareUnsigned(first, key) <= 0
                    && (last == null || Arrays.compareUnsigned(key, last) <= 0);
        }
    }

    private final PageValidator pages;
    private final Map<ShardTable, Range> validated = new EnumMap<>(ShardTable.class);

    public WriteValidator(FileChannel file) {
        this.pages = new PageValidator(file);
    }

    public void check(ShardTable table, byte[] key) {
        Range range = validated.get(table);
        if (range == null || !range.contains(key)) {
            byte[] last = pages.check(table, key, ROWS_PER_CHECK, BYTES_PER_CHECK);
            validated.put(table, new Range(key.clone(), last));
        }
    }
}

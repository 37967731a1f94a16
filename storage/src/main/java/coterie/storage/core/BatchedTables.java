package coterie.storage.core;

import coterie.storage.core.tables.SortedTables;
import coterie.storage.scan.KeyRange;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.RowKeys;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Fills new tables in bounded transactions, and reads its own writes. */
final class BatchedTables {

    private static final long BATCH_BYTES = 4L << 20;
    private static final int ROW_OVERHEAD_BYTES = 96;

    private final SortedTables store;
    private final ShardCopy.Target committer;
    private final Map<ShardTable, SortedMap<byte[], byte[]>> batch =
            new EnumMap<>(ShardTable.class);
    private long batchBytes;

    BatchedTables(SortedTables store, ShardCopy.Target committer) {
        this.store = store;
        this.committer = committer;
    }

    void put(ShardTable table, byte[] key, byte[] value) {
        batchOf(table).put(key, value);
        batchBytes += ROW_OVERHEAD_BYTES + key.length + value.length;
        if (batchBytes >= BATCH_BYTES) {
            flush();
        }
    }

    byte @Nullable [] get(ShardTable table, byte[] key) {
        byte[] buffered = batchOf(table).get(key);
        if (buffered != null) {
            return buffered;
        }
        Map.Entry<byte[], byte[]> row = ceiling(table, key);
        return row != null && Arrays.equals(row.getKey(), key) ? row.getValue() : null;
    }

    /** The first flushed row at or after the key. No view stays open, so the tables can grow. */
    Map.@Nullable Entry<byte[], byte[]> ceiling(ShardTable table, byte[] key) {
        SortedTables.View view = store.view(SortedTables.Reader.BACKGROUND);
        view.open();
        try (SortedTables.Cursor rows = view.cursor(table)) {
            return rows.seek(key)
                    ? Map.entry(RowKeys.copyOf(rows.key()), RowKeys.copyOf(rows.value()))
                    : null;
        } finally {
            view.close();
        }
    }

    /** Visits the rows in order. The visitor may write. */
    void forEachRow(ShardTable table, BiConsumer<byte[], byte[]> visitor) {
        flush();
        for (var row = ceiling(table, new byte[1]);
                row != null;
                row = ceiling(table, KeyRange.successor(row.getKey()))) {
            visitor.accept(row.getKey(), row.getValue());
        }
    }

    void flush() {
        if (batchBytes == 0) {
            return;
        }
        try {
            committer.commit(transaction ->
                    batch.forEach((table, rows) ->
                            rows.forEach(
                                    (key, value) -> transaction.putOrRemove(table, key, value))));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        batch.clear();
        batchBytes = 0;
    }

    private SortedMap<byte[], byte[]> batchOf(ShardTable table) {
        return batch.computeIfAbsent(table, _ -> new TreeMap<>(Arrays::compareUnsigned));
    }
}

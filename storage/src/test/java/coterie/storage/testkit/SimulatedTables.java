package coterie.storage.testkit;

import coterie.storage.core.tables.SortedTables;
import coterie.storage.core.tables.SortedTables.Reader;
import coterie.storage.core.tables.SortedTables.Transaction;
import coterie.storage.core.tables.TableUsage;
import coterie.storage.core.tables.Tables;
import coterie.storage.scan.ShardTable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** In-memory sorted tables. Each transaction reaches the disk atomically. */
final class SimulatedTables implements SortedTables {

    private static final long ROW_OVERHEAD_BYTES = 16;

    private final SimulatedDisk disk;

    SimulatedTables(SimulatedDisk disk) {
        this.disk = disk;
    }

    @Override
    public View view(Reader reader) {
        return new View() {
            @Override
            public void open() {}

            @Override
            public void close() {}

            @Override
            public @Nullable ByteBuffer get(ShardTable table, byte[] key) {
                byte[] row = disk.readRow(table, key, reader);
                return row == null ? null : ByteBuffer.wrap(row);
            }

            @Override
            public Cursor cursor(ShardTable table) {
                return new MapCursor(disk.tableForCursor(table));
            }
        };
    }

    private final class MapCursor implements Cursor {

        private final NavigableMap<byte[], byte[]> rows;

        private Map.@Nullable Entry<byte[], byte[]> row;

        MapCursor(NavigableMap<byte[], byte[]> rows) {
            this.rows = rows;
        }

        @Override
        public boolean seek(byte[] key) {
            row = rows.ceilingEntry(key);
            return row != null;
        }

        @Override
        public boolean seekBefore(byte[] key) {
            row = rows.lowerEntry(key);
            return row != null;
        }

        @Override
        public boolean next() {
            row = row == null ? rows.firstEntry() : rows.higherEntry(row.getKey());
            return row != null;
        }

        @Override
        public boolean previous() {
            return seekBefore(Objects.requireNonNull(row).getKey());
        }

        @Override
        public ByteBuffer key() {
            return ByteBuffer.wrap(Objects.requireNonNull(row).getKey());
        }

        @Override
        public ByteBuffer value() {
            disk.onValueScanned();
            return ByteBuffer.wrap(Objects.requireNonNull(row).getValue());
        }

        @Override
        public void close() {}
    }

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Row(ShardTable table, byte @Nullable [] key, byte @Nullable [] value) {}

    @Override
    public void commit(Consumer<Transaction> changes) throws IOException {
        List<Row> rows = new ArrayList<>();
        changes.accept(
                new Transaction() {
                    @Override
                    public void put(
                            ShardTable table, byte[] key, byte[] bytes, int from, int length) {
                        rows.add(
                                new Row(
                                        table,
                                        key,
                                        Arrays.copyOfRange(bytes, from, from + length)));
                    }

                    @Override
                    public void remove(ShardTable table, byte[] key) {
                        rows.add(new Row(table, key, null));
                    }

                    @Override
                    public void clear(ShardTable table) {
                        rows.add(new Row(table, null, null));
                    }
                });
        long growthBytes = 0;
        long writtenBytes = 0;
        for (Row row : rows) {
            growthBytes += growthOf(row);
            writtenBytes += Tables.PAGE_BYTES + (row.value() == null ? 0 : row.value().length);
        }
        disk.checkTransactionSize(writtenBytes);
        disk.allocate(growthBytes);
        for (Row row : rows) {
            disk.store(row.table(), row.key(), row.value());
        }
        disk.onCommitted();
    }

    private long growthOf(Row row) {
        byte[] key = row.key();
        byte[] value = row.value();
        byte[] oldValue = key == null ? null : disk.table(row.table()).get(key);
        return (value == null || key == null ? 0 : key.length + value.length + ROW_OVERHEAD_BYTES)
                - (oldValue == null || key == null
                        ? 0
                        : key.length + oldValue.length + ROW_OVERHEAD_BYTES);
    }

    @Override
    public TableUsage usage() {
        return new TableUsage(
                disk.table(ShardTable.RECORDS).size(),
                disk.table(ShardTable.REGISTERS).size(),
                disk.table(ShardTable.TOMBSTONES).size(),
                disk.usedBytes(),
                disk.endBytes());
    }

    @Override
    public long mapBytes() {
        return endBytes();
    }

    @Override
    public void close() {}
}

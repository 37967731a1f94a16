package coterie.storage.core.memtable;

import coterie.ring.NodeId;
import coterie.storage.binary.MalformedException;
import coterie.storage.codec.KeyCodec;
import coterie.storage.core.tables.KeyedHash;
import coterie.storage.core.tables.RecordDecoder;
import coterie.storage.core.tables.ShardState;
import coterie.storage.core.tables.SortedTables;
import coterie.storage.core.tables.SortedTables.Transaction;
import coterie.storage.core.tables.Tables;
import coterie.storage.core.tables.UpcomingReads;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.Row;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory table of the rows that are synced in the commit log. It holds the latest row for
 * each key, encoded as LMDB will store it.
 *
 * <p>Large records that are updated repeatedly stay decoded instead. Their next version then shares
 * the unchanged values, where decoding and encoding would copy all of them three times.
 */
public final class Memtable implements Overlay {

    /** The estimated disk usage of a record, in addition to its size in memory. */
    private static final long DISK_OVERHEAD_BYTES = 448;

    private static final long MIN_DECODED_BYTES = 2 << 10;

    /** The estimated heap size of a decoded record, excluding its siblings. */
    private static final long DECODED_OVERHEAD_BYTES = 1 << 10;

    /**
     * The records that are kept decoded. Each has an empty placeholder row in the arena. An entry
     * is added before its placeholder is written, and removed after the placeholder is replaced.
     */
    private final Map<ByteBuffer, StoredRecord> decodedRecords = new ConcurrentHashMap<>();

    private final RowArena arena;
    private final PackedRows[] tables = new PackedRows[ShardTable.values().length];
    private volatile boolean isEmpty = true;
    private long overwrittenBytes;
    private long decodedBytes;

    public Memtable(KeyedHash hash) {
        arena = new RowArena();
        Arrays.setAll(tables, _ -> new PackedRows(arena, hash));
    }

    private Memtable(Memtable original) {
        arena = original.arena;
        Arrays.setAll(tables, table -> original.tables[table].snapshot());
        decodedRecords.putAll(original.decodedRecords);
        isEmpty = original.isEmpty;
    }

    /** Returns a read-only copy, which shares the rows. Writer thread only. */
    Memtable snapshot() {
        return new Memtable(this);
    }

    private PackedRows rows(ShardTable table) {
        return tables[table.number()];
    }

    /** Adds the rows of a commit log entry, replacing older rows with the same keys. */
    void applyLogEntry(ByteBuffer entry, WriteBatch group) {
        isEmpty = false;
        // Count at most the entry's size,
        // because a delta in the log is smaller than the record in memory.
        long maxOverwrittenBytes = overwrittenBytes + entry.remaining();
        try {
            LogEntry.DeltaVisitor fromGroup = (key, _) -> putRecord(key, recordIn(group, key));
            ShardState _ = LogEntry.decodeWithRawDeltas(entry, fromGroup, fromGroup, this::put);
            overwrittenBytes = Math.min(overwrittenBytes, maxOverwrittenBytes);
        } catch (MalformedException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Takes a record from the group, because the log has only its delta. */
    private static StoredRecord recordIn(WriteBatch group, byte[] key) {
        return ((RecordLookup.Found) Objects.requireNonNull(group.record(key))).record();
    }

    /** Stores a record that is being updated repeatedly. */
    public void putRecord(byte[] key, StoredRecord record) {
        if (record.siblings().heapBytes() < MIN_DECODED_BYTES && !record.siblings().isLargeMap()) {
            put(ShardTable.RECORDS, key, LogEntry.toRow(record));
            return;
        }
        long replacedBytes = heapBytes(decodedRecords.put(ByteBuffer.wrap(key), record));
        decodedBytes += heapBytes(record) - replacedBytes;
        overwrittenBytes += replacedBytes;
        boolean _ = rows(ShardTable.RECORDS).put(key, ByteBuffer.allocate(0));
    }

    private static long heapBytes(@Nullable StoredRecord record) {
        return record == null ? 0 : DECODED_OVERHEAD_BYTES + record.siblings().heapBytes();
    }

    /** Returns the decoded record if the row is a placeholder, and otherwise null. */
    private @Nullable StoredRecord decodedRecord(
            ShardTable table, byte[] key, @Nullable ByteBuffer row) {
        return table == ShardTable.RECORDS && row != null && !row.hasRemaining()
                ? decodedRecords.get(ByteBuffer.wrap(key))
                : null;
    }

    private @Nullable ByteBuffer encodedValue(
            ShardTable table, byte[] key, @Nullable ByteBuffer row) {
        StoredRecord record = decodedRecord(table, key, row);
        return record == null ? row : LogEntry.toRow(record);
    }

    /**
     * Stores a copy of a row.
     *
     * @param value the value, or null to mark the row as removed
     */
    public void put(ShardTable table, byte[] key, @Nullable ByteBuffer value) {
        if (rows(table).put(key, value) && value != null) {
            overwrittenBytes += value.remaining();
        }
        if (table == ShardTable.RECORDS && decodedBytes > 0) {
            decodedBytes -= heapBytes(decodedRecords.remove(ByteBuffer.wrap(key)));
        }
    }

    @Override
    public @Nullable RecordLookup record(byte[] recordKey, RecordDecoder decoder) {
        return rows(ShardTable.RECORDS).get(recordKey, row -> toLookup(recordKey, row, decoder));
    }

    boolean hasRecord(byte[] recordKey) {
        return rows(ShardTable.RECORDS).find(recordKey) != RowArena.NONE;
    }

    private RecordLookup toLookup(byte[] key, @Nullable ByteBuffer value, RecordDecoder decoder) {
        StoredRecord record = decodedRecord(ShardTable.RECORDS, key, value);
        if (record != null) {
            return new RecordLookup.Found(record);
        }
        try {
            return value == null
                    ? RecordLookup.Missing.MISSING
                    : new RecordLookup.Found(decoder.decode(key, value));
        } catch (MalformedException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public @Nullable Row row(ShardTable table, byte[] key) {
        return rows(table).get(key, row -> Row.copyOf(encodedValue(table, key, row)));
    }

    @Override
    public List<Iterator<byte[]>> keys(ShardTable table, byte[] start, boolean reverse) {
        return rows(table).size() == 0 ? List.of() : rows(table).sortedIndex().keys(start, reverse);
    }

    @Override
    public SortedSet<NodeId> unsyncedHintTargets() {
        return Collections.emptySortedSet();
    }

    /** Returns the rows to flush. The memtable must not be modified afterwards. */
    public Batch batch() {
        return new Batch();
    }

    /**
     * The rows in flush order: table by table and sorted by key, so that adjacent rows share pages.
     *
     * <p>If the log is corrupt, the tables may be left with any prefix of these rows. The order
     * therefore keeps four invariants. An expiring value has its row in the expiry index. A key is
     * in the listing index for as long as its record or register exists. A tombstone is stored
     * together with its row in the purge index. A hint is in the order index for as long as it
     * exists, and is removed only after its pending repair has been stored.
     */
    public final class Batch {

        @SuppressWarnings("ArrayRecordComponent") // never compared
        private record TableRows(ShardTable table, long[] rows) {}

        private final List<TableRows> sections = new ArrayList<>();

        private Batch() {
            add(ShardTable.LISTING, isRemoved -> !isRemoved);
            add(ShardTable.REGISTER_LISTING, isRemoved -> !isRemoved);
            add(ShardTable.EXPIRIES, isRemoved -> !isRemoved);
            add(ShardTable.RECORDS);
            add(ShardTable.REGISTERS);
            add(ShardTable.EXPIRIES, isRemoved -> isRemoved);
            add(ShardTable.REGISTER_LISTING, isRemoved -> isRemoved);
            add(ShardTable.CHANGES);
            add(ShardTable.FOLDS);
            add(ShardTable.PENDING_REPAIRS);
            add(ShardTable.HINT_ORDER, isRemoved -> !isRemoved);
            add(ShardTable.HINTS);
            add(ShardTable.HINT_ORDER, isRemoved -> isRemoved);
        }

        private void add(ShardTable table) {
            sections.add(new TableRows(table, rows(table).sortedIndex().rows()));
        }

        private void add(ShardTable table, Predicate<Boolean> removalFilter) {
            long[] rows =
                    Arrays.stream(rows(table).sortedIndex().rows())
                            .filter(row ->
                                    removalFilter.test(
                                            arena.value(latestVersion(table, row)) == null))
                            .toArray();
            sections.add(new TableRows(table, rows));
        }

        private long latestVersion(ShardTable table, long row) {
            return rows(table).find(arena.key(row));
        }

        public int size() {
            return sections.stream().mapToInt(section -> section.rows().length).sum();
        }

        /**
         * Returns the exclusive end index of a chunk that starts at {@code from} and writes about
         * {@code maxBytes}. Each row counts as one page plus its value.
         */
        public int chunkEnd(int from, long maxBytes) {
            int sectionStart = 0;
            long bytes = 0;
            for (TableRows section : sections) {
                for (int i = Math.max(from - sectionStart, 0); i < section.rows().length; i++) {
                    if (bytes >= maxBytes) {
                        return sectionStart + i;
                    }
                    ByteBuffer value =
                            arena.value(latestVersion(section.table(), section.rows()[i]));
                    bytes += Tables.PAGE_BYTES + (value == null ? 0 : value.remaining());
                    bytes +=
                            heapBytes(
                                    decodedRecord(
                                            section.table(), arena.key(section.rows()[i]), value));
                }
                sectionStart += section.rows().length;
            }
            return sectionStart;
        }

        /** Stores the rows with indexes in {@code [from, to)}. */
        public void store(int from, int to, Transaction transaction) {
            var _ = store(from, to, transaction, _ -> false);
        }

        /** Also stops before the first index that the predicate accepts, and returns its end. */
        public int store(int from, int to, Transaction transaction, IntPredicate stopsAt) {
            int sectionStart = 0;
            for (TableRows section : sections) {
                ShardTable table = section.table();
                int start = Math.max(from - sectionStart, 0);
                int end = Math.min(to - sectionStart, section.rows().length);
                for (int i = start; i < end; i++) {
                    if (stopsAt.test(sectionStart + i)) {
                        return sectionStart + i;
                    }
                    if ((i - start) % UpcomingReads.STEP == 0) {
                        transaction.expect(
                                upcoming(section, i, Math.min(end, i + UpcomingReads.STEP)));
                    }
                    byte[] key = arena.key(section.rows()[i]);
                    if (table == ShardTable.RECORDS) {
                        storeIndexRows(key, transaction);
                    }
                    store(table, key, transaction);
                }
                sectionStart += section.rows().length;
            }
            return to;
        }

        private UpcomingReads upcoming(TableRows section, int from, int to) {
            return UpcomingReads.of(
                    () -> Arrays.stream(section.rows(), from, to).mapToObj(arena::key),
                    key -> view -> rehearse(view, section.table(), key));
        }

        /** Reads the leaves that storing a row will change, so that they can be prefetched. */
        private void rehearse(SortedTables.View view, ShardTable table, byte[] key) {
            view.touch(table, key);
            if (table == ShardTable.RECORDS) {
                if (rows(ShardTable.TOMBSTONES).find(key) != RowArena.NONE) {
                    view.touch(ShardTable.TOMBSTONES, key);
                }
                if (arena.value(rows(table).find(key)) == null) {
                    view.touch(ShardTable.LISTING, KeyCodec.listingKeyOf(key));
                }
            }
        }

        private void storeIndexRows(byte[] recordKey, Transaction transaction) {
            store(ShardTable.TOMBSTONES, recordKey, transaction);
            if (arena.value(rows(ShardTable.RECORDS).find(recordKey)) == null) {
                transaction.remove(ShardTable.LISTING, KeyCodec.listingKeyOf(recordKey));
            }
        }

        private void store(ShardTable table, byte[] key, Transaction transaction) {
            long row = rows(table).find(key);
            if (row == RowArena.NONE) {
                return;
            }
            ByteBuffer value = encodedValue(table, key, arena.value(row));
            if (value == null) {
                transaction.remove(table, key);
            } else {
                transaction.put(
                        table,
                        key,
                        value.array(),
                        value.arrayOffset() + value.position(),
                        value.remaining());
            }
        }
    }

    /**
     * Whether no log entry has been applied. An entry without rows counts too, because its shard
     * state must be flushed.
     */
    @Override
    public boolean isEmpty() {
        return isEmpty;
    }

    /**
     * Returns the number of records, registers and hints. Flushing each of them may write a
     * separate page.
     */
    int dataRowCount() {
        return rows(ShardTable.RECORDS).size()
                + rows(ShardTable.REGISTERS).size()
                + rows(ShardTable.HINTS).size();
    }

    /** Returns the estimated memory usage. Writer thread only. */
    public long bytes() {
        return arena.bytes() + decodedBytes + rowCount() * PackedRows.INDEX_BYTES_PER_ROW;
    }

    /** Returns the number of rows in all tables. */
    long rowCount() {
        long rows = 0;
        for (PackedRows table : tables) {
            rows += table.size();
        }
        return rows;
    }

    /** Returns {@link #bytes} plus the overwritten values, which are still in the commit log. */
    long writtenBytes() {
        return bytes() + overwrittenBytes;
    }

    /** Returns the estimated disk usage. */
    long diskBytes() {
        return writtenBytes() + DISK_OVERHEAD_BYTES * rows(ShardTable.RECORDS).size();
    }
}

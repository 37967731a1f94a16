package coterie.storage.testkit;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.KeyCodec;
import coterie.storage.codec.RecordCodec;
import coterie.storage.core.DamagedTables;
import coterie.storage.core.Engine;
import coterie.storage.core.Salvage;
import coterie.storage.core.memtable.LogEntry;
import coterie.storage.core.memtable.RecordPatch;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.core.tables.ShardState;
import coterie.storage.core.tables.SortedTables.Reader;
import coterie.storage.core.tables.Tables;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.Row;
import coterie.storage.testkit.SimulatedSpace.FullException;
import coterie.storage.version.Siblings;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * One shard's durable state, in memory. Tests can fill it, fail a write, and remove or corrupt a
 * record.
 *
 * <p>Besides the engine's data it keeps an independent model of what recovery must find: the rows
 * of every transaction and log entry, applied in order.
 */
public final class SimulatedDisk {

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record UndoEntry(ShardTable table, byte[] key, byte @Nullable [] row) {}

    private record RowId(ShardTable table, ByteBuffer key) {}

    private final Map<ShardTable, NavigableMap<byte[], byte[]>> tables = emptyTables();
    private final Map<ShardTable, NavigableMap<byte[], byte[]>> expectedTables = emptyTables();
    private final NavigableMap<byte[], byte[]> recordsBeforeCorruption =
            new TreeMap<>(Arrays::compareUnsigned);

    /**
     * Rows whose last log entry repeated an earlier value. Comparing bytes cannot show whether that
     * entry was flushed.
     */
    private final Set<RowId> rowsWithRepeatedValue = new HashSet<>();

    private final SimulatedSpace space = new SimulatedSpace(this::endBytes);
    private final SimulatedDevice device = new SimulatedDevice();
    private final SimulatedLog log = new SimulatedLog(space, device, this::onLogged);
    private final Deque<UndoEntry> undoLog = new ArrayDeque<>();
    private long lastEntryNumber;
    private boolean hasRunBefore;
    private @Nullable ShardState state;
    private long usedBytes;
    private long endBytes;
    private long maxTransactionBytes = Long.MAX_VALUE;
    private int oversizedTransactions;
    private long scannedValues;
    private boolean failsCursors;
    private boolean isDamaged;
    private boolean hasChecksums = true;
    private boolean keepsActorOfCorruptRecords;

    private static Map<ShardTable, NavigableMap<byte[], byte[]>> emptyTables() {
        Map<ShardTable, NavigableMap<byte[], byte[]>> rowsByTable = new EnumMap<>(ShardTable.class);
        for (ShardTable table : ShardTable.values()) {
            rowsByTable.put(table, new TreeMap<>(Arrays::compareUnsigned));
        }
        return rowsByTable;
    }

    /**
     * Copies the stored data, as copying a directory would. Injected space and I/O faults are not
     * copied.
     */
    public SimulatedDisk copy() {
        SimulatedDisk copy = new SimulatedDisk();
        tables.forEach((table, rows) -> copy.table(table).putAll(rows));
        expectedTables.forEach((table, rows) -> copy.expectedRows(table).putAll(rows));
        copy.recordsBeforeCorruption.putAll(recordsBeforeCorruption);
        copy.rowsWithRepeatedValue.addAll(rowsWithRepeatedValue);
        log.copySegmentsTo(copy.log);
        log.copyMarkTo(copy.log);
        copy.isDamaged = isDamaged;
        copy.undoLog.addAll(undoLog);
        copy.lastEntryNumber = lastEntryNumber;
        copy.state = state;
        copy.hasChecksums = hasChecksums;
        copy.usedBytes = usedBytes;
        copy.endBytes = endBytes;
        return copy;
    }

    /** Uses up all free space, and optionally the reserve too. */
    public void fill(boolean includingReserve) {
        space.fill(includingReserve);
    }

    public SimulatedDevice device() {
        return device;
    }

    /** Frees the disk space, and makes all writes succeed at their normal speed. */
    public void clearFaults() {
        space.clearFaults();
        device.clearFaults();
        log.failWrites(0, false, () -> {});
    }

    /**
     * Makes the next sync of the log fail.
     *
     * @param reachesDisk if true, the entry is stored despite the error, and the retry succeeds;
     *     otherwise the retry fails too, as if the disk were full
     * @param onFailure runs at each failure
     */
    public void failSync(boolean reachesDisk, Runnable onFailure) {
        log.failWrites(reachesDisk ? 1 : 2, reachesDisk, onFailure);
    }

    /** Makes the syncs of this many groups of updates fail, including the retry of each. */
    public void failSyncs(int groups) {
        log.failWrites(2 * groups, false, () -> {});
    }

    /**
     * Plants a bug: the writer reads a corrupt record as an empty record that still has its old
     * actor.
     */
    public void keepActorOfCorruptRecords() {
        keepsActorOfCorruptRecords = true;
        isDamaged = true;
        disableChecksums();
    }

    /**
     * Makes the shard keep no table of checksums, as before an upgrade is final. It takes effect at
     * the next start.
     */
    public void disableChecksums() {
        hasChecksums = false;
        table(ShardTable.CHECKSUMS).clear();
    }

    boolean isDamaged() {
        return isDamaged;
    }

    boolean hasChecksums() {
        return hasChecksums;
    }

    // Expected state after recovery

    /** The rows of a table that recovery must find, in key order. */
    public NavigableMap<byte[], byte[]> recoverableRows(ShardTable table) {
        return Collections.unmodifiableNavigableMap(expectedRows(table));
    }

    private NavigableMap<byte[], byte[]> expectedRows(ShardTable table) {
        return Objects.requireNonNull(expectedTables.get(table));
    }

    /** Whether the shard is new or may have lost data, and has not acknowledged that yet. */
    public boolean mayHaveLostData() {
        return state == null || state.mayHaveLostData();
    }

    /**
     * Throws if the tables of a newly opened engine differ from the model. After damage, the model
     * follows the tables.
     */
    public void checkRecovered() {
        if (isDamaged) {
            tables.forEach((table, rows) -> expectedTables.put(table, new TreeMap<>(rows)));
            undoLog.clear();
        }
        for (ShardTable table : ShardTable.CHECKSUMMED) {
            boolean isUnlogged = table == ShardTable.SHARD || table == ShardTable.TREES;
            if (!isUnlogged && !haveSameRows(table(table), expectedRows(table))) {
                throw new IllegalStateException(
                        "recovered rows differ from the synced rows in table " + table);
            }
        }
    }

    private static boolean haveSameRows(
            NavigableMap<byte[], byte[]> first, NavigableMap<byte[], byte[]> second) {
        if (first.size() != second.size()) {
            return false;
        }
        Iterator<byte[]> values = second.values().iterator();
        Iterator<byte[]> keys = second.keySet().iterator();
        return first.entrySet().stream()
                .allMatch(row ->
                        Arrays.equals(row.getKey(), keys.next())
                                && Arrays.equals(row.getValue(), values.next()));
    }

    // Corruption and data loss

    /**
     * Corrupts a row, and returns whether it did. It skips a missing row, an already corrupt
     * record, and a row that may not be flushed yet.
     */
    public boolean corrupt(ShardTable table, byte[] key) {
        byte[] row = expectedRows(table).get(key);
        if (row == null
                || !isReadFromTable(table, key)
                || recordsBeforeCorruption.containsKey(key)) {
            return false;
        }
        if (table == ShardTable.RECORDS) {
            recordsBeforeCorruption.put(key, row);
        }
        byte[] corrupted = row.clone();
        corrupted[corrupted.length - 1] ^= 0x40;
        expectedRows(table).put(key, corrupted);
        table(table).put(key, corrupted);
        return true;
    }

    /** Corrupts the record of a key; see {@link #corrupt(ShardTable, byte[])}. */
    public boolean corrupt(PartitionId partition, Key key) {
        return corrupt(ShardTable.RECORDS, KeyCodec.recordKey(partition, key));
    }

    /** Corrupts the hint for a target and key; see {@link #corrupt(ShardTable, byte[])}. */
    public boolean corruptHint(NodeId target, Key key) {
        Output out = new Output(KeyCodec.MAX_HINT_BYTES);
        KeyCodec.encodeHintKey(out, target, key);
        return corrupt(ShardTable.HINTS, out.toBytes());
    }

    private boolean isReadFromTable(ShardTable table, byte[] key) {
        // Between the transactions of a flush,
        // the log still holds rows that are already in the tables.
        return !table(ShardTable.SHARD).containsKey(Tables.PARTIAL_FLUSH_KEY)
                && Arrays.equals(expectedRows(table).get(key), table(table).get(key))
                && !rowsWithRepeatedValue.contains(new RowId(table, ByteBuffer.wrap(key)));
    }

    /**
     * Removes a record without leaving a tombstone. Returns false if it is missing or not flushed
     * yet.
     */
    public boolean loseRecord(PartitionId partition, Key key) {
        byte[] recordKey = KeyCodec.recordKey(partition, key);
        Output out = new Output(KeyCodec.MAX_BYTES);
        KeyCodec.encodeListingKey(out, partition, key.bucket(), key.bytes());
        byte[] listingKey = out.toBytes();
        boolean existed =
                expectedRows(ShardTable.RECORDS).containsKey(recordKey)
                        && isReadFromTable(ShardTable.RECORDS, recordKey);
        if (existed) {
            recordsBeforeCorruption.remove(recordKey);
            for (Map<ShardTable, NavigableMap<byte[], byte[]>> rowsByTable :
                    List.of(tables, expectedTables)) {
                Objects.requireNonNull(rowsByTable.get(ShardTable.RECORDS)).remove(recordKey);
                Objects.requireNonNull(rowsByTable.get(ShardTable.LISTING)).remove(listingKey);
            }
        }
        return existed;
    }

    /**
     * Loses the saved Merkle trees and the checksums, so that the next start has to rebuild them.
     */
    public void loseTrees() {
        table(ShardTable.TREES).clear();
        table(ShardTable.CHECKSUMS).clear();
    }

    /** Makes a flushed row vanish. */
    public void loseRow(ShardTable table, byte[] key) {
        isDamaged = true;
        table(table).remove(key);
    }

    /** Flips the last bit of a flushed row's key. */
    public void flipKey(ShardTable table, byte[] key) {
        byte[] flipped = key.clone();
        flipped[flipped.length - 1] ^= 1;
        table(table).put(flipped, Objects.requireNonNull(table(table).get(key)));
        loseRow(table, key);
    }

    /** Loses all writes to a table since the {@link #copy} was made. */
    public void revertTable(ShardTable table, SimulatedDisk older) {
        isDamaged = true;
        tables.put(table, new TreeMap<>(older.table(table)));
    }

    /** Loses all log entries since the {@link #copy} was made. */
    public void revertLog(SimulatedDisk older) {
        isDamaged = true;
        older.log.copySegmentsTo(log);
    }

    /** Loses all writes of the log's mark since the {@link #copy} was made. */
    public void revertLogMark(SimulatedDisk older) {
        older.log.copyMarkTo(log);
    }

    /** Replaces the tables of a stopped shard with their salvage. */
    public Salvage.Result salvage(Salvage.Shard shard) throws IOException {
        SimulatedDisk damaged = copy();
        tables.values().forEach(Map::clear);
        usedBytes = 0;
        endBytes = 0;
        isDamaged = true;
        DamagedTables rows =
                (table, visitor) -> {
                    damaged.table(table)
                            .forEach((key, value) -> visitor.accept(key.clone(), value.clone()));
                    return true;
                };
        return Salvage.run(
                shard,
                rows,
                open(shard.settings()),
                new SimulatedDisk().open(shard.settings()).tables());
    }

    public void setCapacity(long bytes) {
        space.setCapacity(bytes);
    }

    // Backend for the engine

    public Engine.Disk open(StorageSettings settings) {
        return new Engine.Disk(
                new SimulatedTables(this),
                log,
                space.withReserve(settings.reserveBytes()),
                false,
                hasRunBefore);
    }

    /** Makes this empty disk stand for the missing directory of a shard whose node has run. */
    public void setHasRunBefore() {
        hasRunBefore = true;
        isDamaged = true;
    }

    /** From now on no cursor can be opened. */
    public void failCursors() {
        failsCursors = true;
    }

    NavigableMap<byte[], byte[]> tableForCursor(ShardTable table) {
        if (failsCursors) {
            throw new IllegalStateException("the disk cannot be read");
        }
        return table(table);
    }

    public NavigableMap<byte[], byte[]> table(ShardTable table) {
        return Objects.requireNonNull(tables.get(table));
    }

    byte @Nullable [] readRow(ShardTable table, byte[] key, Reader reader) {
        byte[] intactRow =
                keepsActorOfCorruptRecords && table == ShardTable.RECORDS && reader == Reader.WRITER
                        ? recordsBeforeCorruption.get(key)
                        : null;
        return intactRow == null ? table(table).get(key) : withoutSiblings(intactRow);
    }

    private static byte[] withoutSiblings(byte[] row) {
        try {
            StoredRecord record = RecordCodec.decode(ByteBuffer.wrap(row));
            Output out = new Output();
            RecordCodec.encode(
                    out,
                    new StoredRecord(Siblings.NONE, record.replicaCount(), record.actor(), false));
            return out.toBytes();
        } catch (MalformedException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    /**
     * Rejects larger transactions. LMDB copies each changed page, so a nearly full disk may accept
     * only small transactions.
     */
    public void setMaxTransactionBytes(long maxBytes) {
        maxTransactionBytes = maxBytes;
    }

    /** How many values cursors have read from the tables. */
    public long scannedValues() {
        return scannedValues;
    }

    void onValueScanned() {
        scannedValues++;
    }

    /** How many transactions exceeded {@link #setMaxTransactionBytes}. */
    public int oversizedTransactions() {
        return oversizedTransactions;
    }

    void checkTransactionSize(long transactionBytes) throws IOException {
        if (transactionBytes > maxTransactionBytes) {
            oversizedTransactions++;
            throw new FullException();
        }
    }

    void allocate(long growthBytes) throws IOException {
        long newUsedBytes = usedBytes + growthBytes;
        boolean fits =
                newUsedBytes <= endBytes
                        || (!space.isFull() && newUsedBytes - endBytes <= space.usableBytes());
        if (log.isCrashing()
                || !(fits || growthBytes <= 0 || (space.isFull() && space.usableBytes() > 0))) {
            throw new FullException();
        }
        usedBytes = newUsedBytes;
        endBytes = Math.max(endBytes, newUsedBytes);
    }

    void store(ShardTable table, byte @Nullable [] key, byte @Nullable [] value) {
        if (key == null) {
            table(table).clear();
        } else if (value == null) {
            table(table).remove(key);
        } else {
            table(table).put(key, value);
        }
    }

    /** Adopts the shard state from a committed transaction, unless the log has a newer state. */
    void onCommitted() throws IOException {
        Map.Entry<byte[], byte[]> first = table(ShardTable.SHARD).firstEntry();
        if (first == null || Arrays.equals(first.getKey(), Tables.PARTIAL_FLUSH_KEY)) {
            return; // a salvage stores the state after the rows
        }
        byte[] row = first.getValue();
        try {
            ShardState stored = ShardState.decode(ByteBuffer.wrap(row));
            if (state == null || stored.commitNumber() >= state.commitNumber()) {
                state = stored;
            }
        } catch (MalformedException impossible) {
            throw new IOException(impossible);
        }
    }

    long usedBytes() {
        return usedBytes;
    }

    long endBytes() {
        return endBytes;
    }

    /**
     * Applies a log entry to the model. An entry with the same number as the previous entry
     * replaces it.
     */
    private void onLogged(WrittenEntry entry) throws IOException {
        if (entry.number() == lastEntryNumber) {
            while (!undoLog.isEmpty()) {
                UndoEntry undoEntry = undoLog.removeLast();
                put(undoEntry.table(), undoEntry.key(), undoEntry.row());
            }
        }
        undoLog.clear();
        lastEntryNumber = entry.number();
        try {
            state =
                    LogEntry.decode(
                            entry.bytes(),
                            (key, delta) ->
                                    Objects.requireNonNull(
                                            delta.fillInOmittedValues(durableSiblings(key))),
                            this::onPatchLogged,
                            this::onRowLogged);
        } catch (MalformedException impossible) {
            throw new IOException(impossible);
        }
    }

    private void onPatchLogged(byte[] key, ByteBuffer patch) throws MalformedException {
        StoredRecord patched =
                Objects.requireNonNull(RecordPatch.apply(patch, durableSiblings(key)));
        onRowLogged(ShardTable.RECORDS, key, LogEntry.toRow(patched));
    }

    private void onRowLogged(ShardTable table, byte[] key, @Nullable ByteBuffer row) {
        undoLog.add(new UndoEntry(table, key, expectedRows(table).get(key)));
        put(table, key, Row.copyOf(row).value());
    }

    private Siblings durableSiblings(byte[] recordKey) {
        try {
            byte[] row = Objects.requireNonNull(expectedRows(ShardTable.RECORDS).get(recordKey));
            return RecordCodec.decode(ByteBuffer.wrap(row)).siblings();
        } catch (MalformedException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    private void put(ShardTable table, byte[] key, byte @Nullable [] row) {
        if (table == ShardTable.RECORDS) {
            recordsBeforeCorruption.remove(key);
        }
        RowId rowId = new RowId(table, ByteBuffer.wrap(key));
        if (row != null
                && (Arrays.equals(expectedRows(table).get(key), row)
                        || Arrays.equals(table(table).get(key), row))) {
            rowsWithRepeatedValue.add(rowId);
        } else {
            rowsWithRepeatedValue.remove(rowId);
        }
        if (row == null) {
            expectedRows(table).remove(key);
        } else {
            expectedRows(table).put(key, row);
        }
    }

    /** Simulates a crash during the task; see {@link SimulatedLog#crashDuring}. */
    void crashDuring(RandomGenerator random, Runnable task) {
        log.crashDuring(random, task);
    }
}

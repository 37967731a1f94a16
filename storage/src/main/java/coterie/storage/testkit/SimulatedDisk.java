package coterie.storage.testkit;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.StoredRecord;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.KeyCodec;
import coterie.storage.codec.RecordCodec;
import coterie.storage.core.Engine;
import coterie.storage.core.LogEntry;
import coterie.storage.core.ShardState;
import coterie.storage.core.SortedTables.Reader;
import coterie.storage.core.StorageSettings;
import coterie.storage.core.Tables;
import coterie.storage.table.Row;
import coterie.storage.table.ShardTable;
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

    @SuppressWarnings("ArrayRecordComponent") // compared by nobody
    private record Before(ShardTable table, byte[] key, byte @Nullable [] row) {}

    private record Place(ShardTable table, ByteBuffer key) {}

    private final Map<ShardTable, NavigableMap<byte[], byte[]>> tables = empty();
    private final Map<ShardTable, NavigableMap<byte[], byte[]>> durable = empty();
    private final NavigableMap<byte[], byte[]> undamaged = new TreeMap<>(Arrays::compareUnsigned);

    /**
     * Rows last logged with bytes that they had before, which do not show whether the log has
     * drained.
     */
    private final Set<Place> rewritten = new HashSet<>();

    private final SimulatedSpace space = new SimulatedSpace();
    private final SimulatedLog log = new SimulatedLog(space, this::logged);
    private final Deque<Before> undo = new ArrayDeque<>();
    private long undoable;
    private @Nullable ShardState state;
    private long usedBytes;
    private long endBytes;
    private long maxTransactionBytes = Long.MAX_VALUE;
    private int tooLarge;
    private boolean failsCursors;
    private boolean keepsBirth;

    private static Map<ShardTable, NavigableMap<byte[], byte[]>> empty() {
        Map<ShardTable, NavigableMap<byte[], byte[]>> all = new EnumMap<>(ShardTable.class);
        for (ShardTable table : ShardTable.values()) {
            all.put(table, new TreeMap<>(Arrays::compareUnsigned));
        }
        return all;
    }

    /** What it holds now, as a copy of the directory would; it is as sound as any disk. */
    public SimulatedDisk copy() {
        SimulatedDisk copy = new SimulatedDisk();
        tables.forEach((table, rows) -> copy.table(table).putAll(rows));
        durable.forEach((table, rows) -> copy.durable(table).putAll(rows));
        copy.undamaged.putAll(undamaged);
        copy.rewritten.addAll(rewritten);
        log.copyTo(copy.log);
        copy.undo.addAll(undo);
        copy.undoable = undoable;
        copy.state = state;
        copy.usedBytes = usedBytes;
        copy.endBytes = endBytes;
        return copy;
    }

    /** Leaves no room on it but the reserve, or not even that. */
    public void fill(boolean reserveToo) {
        space.fill(reserveToo);
    }

    /** Ends all that troubles it. */
    public void mend() {
        space.mend();
        log.fail(0, false, () -> {});
    }

    /**
     * Lets the next sync of the log fail.
     *
     * @param stored whether what it was to write is there nevertheless, and the next try finds
     *     nothing amiss; otherwise the next try fails as well, as if the disk were full
     * @param failed run when it does
     */
    public void failSync(boolean stored, Runnable failed) {
        log.fail(stored ? 1 : 2, stored, failed);
    }

    /** Lets the syncs of so many groups fail, and whoever tries one again. */
    public void failSyncs(int groups) {
        log.fail(2 * groups, false, () -> {});
    }

    /** From now on a record that rots is read as an empty one under its old actor. */
    public void keepBirths() {
        keepsBirth = true;
    }

    // What a start finds

    /** The rows of a table that a start finds, in order. */
    public NavigableMap<byte[], byte[]> found(ShardTable table) {
        return Collections.unmodifiableNavigableMap(durable(table));
    }

    private NavigableMap<byte[], byte[]> durable(ShardTable table) {
        return Objects.requireNonNull(durable.get(table));
    }

    /** Whether nobody has acknowledged since it was made that it may have forgotten something. */
    public boolean isStartedEmpty() {
        return state == null || state.startedEmpty();
    }

    /** Throws if an engine that was opened just now holds anything else. */
    public void checkRecovered() {
        for (ShardTable table : ShardTable.values()) {
            boolean isOfShard = table == ShardTable.SHARD || table == ShardTable.TREES;
            if (!isOfShard && !equal(table(table), durable(table))) {
                throw new IllegalStateException("a start did not find what was synced: " + table);
            }
        }
    }

    private static boolean equal(
            NavigableMap<byte[], byte[]> one, NavigableMap<byte[], byte[]> other) {
        if (one.size() != other.size()) {
            return false;
        }
        Iterator<byte[]> values = other.values().iterator();
        Iterator<byte[]> keys = other.keySet().iterator();
        return one.entrySet().stream()
                .allMatch(row ->
                        Arrays.equals(row.getKey(), keys.next())
                                && Arrays.equals(row.getValue(), values.next()));
    }

    // What rots and is lost

    /**
     * Damages a row, unless it is not there, or is read from somewhere else: the log may still have
     * to go into the tables. Returns whether it has.
     */
    public boolean corrupt(ShardTable table, byte[] key) {
        byte[] row = durable(table).get(key);
        if (row == null || !isReadFromTable(table, key) || undamaged.containsKey(key)) {
            return false;
        }
        if (table == ShardTable.RECORDS) {
            undamaged.put(key, row);
        }
        byte[] damaged = row.clone();
        damaged[damaged.length - 1] ^= 0x40;
        durable(table).put(key, damaged);
        table(table).put(key, damaged);
        return true;
    }

    /** Damages the record of a key, see {@link #corrupt(ShardTable, byte[])}. */
    public boolean corrupt(PartitionId partition, Key key) {
        return corrupt(ShardTable.RECORDS, KeyCodec.recordKey(partition, key));
    }

    /** Damages the hint for a node under a key, see {@link #corrupt(ShardTable, byte[])}. */
    public boolean corruptHint(NodeId target, Key key) {
        Output out = new Output(KeyCodec.MAX_HINT_BYTES);
        KeyCodec.encodeHintKey(out, target, key);
        return corrupt(ShardTable.HINTS, out.toBytes());
    }

    private boolean isReadFromTable(ShardTable table, byte[] key) {
        // Between the pieces of a drain the log still holds what the tables have taken.
        return !table(ShardTable.SHARD).containsKey(Tables.UNFINISHED_KEY)
                && Arrays.equals(durable(table).get(key), table(table).get(key))
                && !rewritten.contains(new Place(table, ByteBuffer.wrap(key)));
    }

    /** Loses a record, as if it had never been. Returns whether there was one in the tables. */
    public boolean lose(PartitionId partition, Key key) {
        byte[] recordKey = KeyCodec.recordKey(partition, key);
        Output out = new Output(KeyCodec.MAX_BYTES);
        KeyCodec.encodeListingKey(out, partition, key.bucket(), key.bytes());
        byte[] listingKey = out.toBytes();
        boolean had =
                durable(ShardTable.RECORDS).containsKey(recordKey)
                        && isReadFromTable(ShardTable.RECORDS, recordKey);
        if (had) {
            undamaged.remove(recordKey);
            for (Map<ShardTable, NavigableMap<byte[], byte[]>> all : List.of(tables, durable)) {
                Objects.requireNonNull(all.get(ShardTable.RECORDS)).remove(recordKey);
                Objects.requireNonNull(all.get(ShardTable.LISTING)).remove(listingKey);
            }
        }
        return had;
    }

    /** Loses the saved Merkle trees, so that the next start has to rebuild them. */
    public void loseTrees() {
        table(ShardTable.TREES).clear();
    }

    // What an engine stands on

    public Engine.Disk opened(StorageSettings settings) {
        return new Engine.Disk(
                new SimulatedTables(this, settings.map().maxBytes()),
                log,
                space.withReserve(settings.reserveBytes()));
    }

    /** From now on no cursor can be opened. */
    public void failCursors() {
        failsCursors = true;
    }

    NavigableMap<byte[], byte[]> readable(ShardTable table) {
        if (failsCursors) {
            throw new IllegalStateException("the disk cannot be read");
        }
        return table(table);
    }

    public NavigableMap<byte[], byte[]> table(ShardTable table) {
        return Objects.requireNonNull(tables.get(table));
    }

    byte @Nullable [] stored(ShardTable table, byte[] key, Reader reader) {
        byte[] sound =
                keepsBirth && table == ShardTable.RECORDS && reader == Reader.WRITER
                        ? undamaged.get(key)
                        : null;
        return sound == null ? table(table).get(key) : asEmpty(sound);
    }

    private static byte[] asEmpty(byte[] row) {
        try {
            StoredRecord record = RecordCodec.decode(ByteBuffer.wrap(row));
            Output out = new Output();
            RecordCodec.encode(
                    out, new StoredRecord(Siblings.NONE, record.copies(), record.actor(), false));
            return out.toBytes();
        } catch (MalformedException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    /** LMDB writes each changed page again, so a full disk may still take small transactions. */
    public void limitTransactions(long maxBytes) {
        maxTransactionBytes = maxBytes;
    }

    /** How many transactions were beyond that limit. */
    public int tooLarge() {
        return tooLarge;
    }

    void admit(long transactionBytes) throws IOException {
        if (transactionBytes > maxTransactionBytes) {
            tooLarge++;
            throw new FullException();
        }
    }

    void makeRoom(long growth, long maxBytes) throws IOException {
        long after = usedBytes + growth;
        boolean fits = after <= endBytes || (!space.isFull() && after <= maxBytes);
        if (log.isDying()
                || !(fits || growth <= 0 || (space.isFull() && space.usableBytes() > 0))) {
            throw new FullException();
        }
        usedBytes = after;
        endBytes = Math.max(endBytes, after);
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

    /** A transaction is stored: what it says of the shard counts unless the log says more. */
    void committed() throws IOException {
        byte[] row = table(ShardTable.SHARD).firstEntry().getValue();
        try {
            ShardState stored = ShardState.decode(ByteBuffer.wrap(row));
            if (state == null || stored.commits() >= state.commits()) {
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

    /** An entry is in force until another one is written under its number. */
    private void logged(WrittenEntry entry) throws IOException {
        if (entry.number() == undoable) {
            while (!undo.isEmpty()) {
                Before before = undo.removeLast();
                put(before.table(), before.key(), before.row());
            }
        }
        undo.clear();
        undoable = entry.number();
        try {
            state =
                    LogEntry.decode(
                            entry.bytes(),
                            (key, delta) ->
                                    Objects.requireNonNull(delta.complete(durableSiblings(key))),
                            (table, key, row) -> {
                                undo.add(new Before(table, key, durable(table).get(key)));
                                put(table, key, Row.copyOf(row).value());
                            });
        } catch (MalformedException impossible) {
            throw new IOException(impossible);
        }
    }

    private Siblings durableSiblings(byte[] recordKey) {
        try {
            byte[] row = Objects.requireNonNull(durable(ShardTable.RECORDS).get(recordKey));
            return RecordCodec.decode(ByteBuffer.wrap(row)).siblings();
        } catch (MalformedException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    private void put(ShardTable table, byte[] key, byte @Nullable [] row) {
        if (table == ShardTable.RECORDS) {
            undamaged.remove(key);
        }
        Place place = new Place(table, ByteBuffer.wrap(key));
        if (row != null
                && (Arrays.equals(durable(table).get(key), row)
                        || Arrays.equals(table(table).get(key), row))) {
            rewritten.add(place);
        } else {
            rewritten.remove(place);
        }
        if (row == null) {
            durable(table).remove(key);
        } else {
            durable(table).put(key, row);
        }
    }

    /** The process dies while this runs, see {@link SimulatedLog#whileDying}. */
    void whileDying(RandomGenerator random, Runnable last) {
        log.whileDying(random, last);
    }
}

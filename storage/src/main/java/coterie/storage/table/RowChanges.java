package coterie.storage.table;

import coterie.ring.NodeId;
import coterie.storage.merkle.RecordChange;
import coterie.storage.scan.ShardTable;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The uncommitted row changes, which shadow the committed rows. */
public final class RowChanges {

    /** The change in the number and size of the hints for one target node. */
    record HintDelta(long hints, long bytes, boolean anyRemoved) {
        static final HintDelta NONE = new HintDelta(0, 0, false);
    }

    /** A row's estimated memory use in addition to its key and value. */
    private static final long OVERHEAD_BYTES = 128;

    private final Map<ShardTable, NavigableMap<byte[], Row>> rows = new EnumMap<>(ShardTable.class);
    private final NavigableMap<NodeId, HintDelta> hintDeltas = new TreeMap<>();
    private final List<Runnable> durabilityCallbacks = new ArrayList<>();
    private final List<RecordChange> registerChanges = new ArrayList<>();
    private volatile SortedSet<NodeId> hintTargets = Collections.emptySortedSet();
    private @Nullable Boolean mayHaveLostData;
    private long bytes;

    /**
     * Creates an empty set of changes.
     *
     * @param mapFactory creates a map sorted by unsigned key bytes, which must be a concurrent map
     *     if threads other than the writer read the rows
     */
    public RowChanges(Supplier<NavigableMap<byte[], Row>> mapFactory) {
        for (ShardTable table : ShardTable.SIDE_TABLES) {
            rows.put(table, mapFactory.get());
        }
    }

    /** The uncommitted row, or null if the committed row is unchanged. */
    public @Nullable Row get(ShardTable table, byte[] key) {
        return rows(table).get(key);
    }

    /** The uncommitted rows of a table. Callers must not modify the map. */
    public NavigableMap<byte[], Row> rows(ShardTable table) {
        NavigableMap<byte[], Row> map = rows.get(table);
        if (map == null) {
            throw new IllegalStateException("not a side table: " + table);
        }
        return map;
    }

    void put(ShardTable table, byte[] key, byte[] value) {
        put(table, key, new Row(value));
    }

    void remove(ShardTable table, byte[] key) {
        put(table, key, Row.REMOVED);
    }

    private void put(ShardTable table, byte[] key, Row row) {
        Row previous = rows(table).put(key, row);
        bytes +=
                row.sizeBytes()
                        + (previous == null ? OVERHEAD_BYTES + key.length : -previous.sizeBytes());
    }

    void addHintDelta(NodeId target, long hints, long sizeBytes) {
        HintDelta previous = hintDeltaOf(target);
        if (!hintTargets.contains(target)) {
            SortedSet<NodeId> newTargets = new TreeSet<>(hintTargets);
            newTargets.add(target);
            hintTargets = newTargets;
        }
        hintDeltas.put(
                target,
                new HintDelta(
                        previous.hints() + hints,
                        previous.bytes() + sizeBytes,
                        previous.anyRemoved() || hints < 0));
    }

    HintDelta hintDeltaOf(NodeId target) {
        return hintDeltas.getOrDefault(target, HintDelta.NONE);
    }

    /** The nodes whose hints have changed. Callable from any thread. */
    public SortedSet<NodeId> hintTargets() {
        return hintTargets;
    }

    NavigableMap<NodeId, HintDelta> hintDeltas() {
        return hintDeltas;
    }

    void setMayHaveLostData(boolean value) {
        mayHaveLostData = value;
    }

    /**
     * Whether the shard is marked as possibly having lost data once these changes are committed.
     */
    public boolean mayHaveLostData(boolean currentValue) {
        return mayHaveLostData == null ? currentValue : mayHaveLostData;
    }

    void addRegisterChange(RecordChange change) {
        registerChanges.add(change);
    }

    /** What the registers' Merkle trees must apply, in order, once these changes are durable. */
    public List<RecordChange> registerChanges() {
        return registerChanges;
    }

    void whenDurable(Runnable task) {
        durabilityCallbacks.add(task);
    }

    /** The tasks to run once these changes are durable. */
    public List<Runnable> durabilityCallbacks() {
        return durabilityCallbacks;
    }

    /** The approximate memory use of the changed rows. */
    public long bytes() {
        return bytes;
    }
}

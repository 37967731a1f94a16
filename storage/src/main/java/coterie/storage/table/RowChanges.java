package coterie.storage.table;

import coterie.ring.NodeId;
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

    /** The change in the number and size of a target's hints. */
    record HintDelta(long hints, long bytes, boolean anyRemoved) {
        static final HintDelta NONE = new HintDelta(0, 0, false);
    }

    /** What a row weighs besides key and value. */
    private static final long OVERHEAD_BYTES = 128;

    private final Map<ShardTable, NavigableMap<byte[], Row>> rows = new EnumMap<>(ShardTable.class);
    private final NavigableMap<NodeId, HintDelta> hintDeltas = new TreeMap<>();
    private final List<Runnable> durabilityCallbacks = new ArrayList<>();
    private volatile SortedSet<NodeId> hintTargets = Collections.emptySortedSet();
    private @Nullable Boolean mayHaveLostData;
    private long bytes;

    /**
     * None yet.
     *
     * @param mapFactory makes one in the unsigned order of its keys; one that bears readers, where
     *     others than the writer look at the rows
     */
    public RowChanges(Supplier<NavigableMap<byte[], Row>> mapFactory) {
        for (ShardTable table : ShardTable.SIDE_TABLES) {
            rows.put(table, mapFactory.get());
        }
    }

    /** The row that lies over the committed one, or null if that is in force. */
    public @Nullable Row get(ShardTable table, byte[] key) {
        return rows(table).get(key);
    }

    /** What lies over the committed rows of a table, to be read. */
    public NavigableMap<byte[], Row> rows(ShardTable table) {
        NavigableMap<byte[], Row> map = rows.get(table);
        if (map == null) {
            throw new IllegalStateException("no table " + table);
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

    /** Those among whose hints there are changes. From any thread. */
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
     * Whether the shard counts as started empty once this is committed.
     *
     * @param currentValue whether it does until then
     */
    public boolean mayHaveLostData(boolean currentValue) {
        return mayHaveLostData == null ? currentValue : mayHaveLostData;
    }

    void whenDurable(Runnable task) {
        durabilityCallbacks.add(task);
    }

    /** Whom to tell once this is durable. */
    public List<Runnable> durabilityCallbacks() {
        return durabilityCallbacks;
    }

    /** About what they take. */
    public long bytes() {
        return bytes;
    }
}

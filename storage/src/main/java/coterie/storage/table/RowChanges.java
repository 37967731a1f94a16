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
    record Growth(long hints, long bytes, boolean removed) {
        static final Growth NONE = new Growth(0, 0, false);
    }

    /** What a row weighs besides key and value. */
    private static final long OVERHEAD_BYTES = 128;

    private final Map<ShardTable, NavigableMap<byte[], Row>> rows = new EnumMap<>(ShardTable.class);
    private final NavigableMap<NodeId, Growth> growth = new TreeMap<>();
    private final List<Runnable> durable = new ArrayList<>();
    private volatile SortedSet<NodeId> targets = Collections.emptySortedSet();
    private @Nullable Boolean startedEmpty;
    private long bytes;

    /**
     * None yet.
     *
     * @param maps makes one in the unsigned order of its keys; one that bears readers, where others
     *     than the writer look at the rows
     */
    public RowChanges(Supplier<NavigableMap<byte[], Row>> maps) {
        for (ShardTable table : ShardTable.BESIDE) {
            rows.put(table, maps.get());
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
        Row before = rows(table).put(key, row);
        bytes +=
                row.sizeBytes()
                        + (before == null ? OVERHEAD_BYTES + key.length : -before.sizeBytes());
    }

    void grow(NodeId target, long hints, long weightBytes) {
        Growth before = growthOf(target);
        if (!targets.contains(target)) {
            SortedSet<NodeId> more = new TreeSet<>(targets);
            more.add(target);
            targets = more;
        }
        growth.put(
                target,
                new Growth(
                        before.hints() + hints,
                        before.bytes() + weightBytes,
                        before.removed() || hints < 0));
    }

    Growth growthOf(NodeId target) {
        return growth.getOrDefault(target, Growth.NONE);
    }

    /** Those among whose hints there are changes. From any thread. */
    public SortedSet<NodeId> targets() {
        return targets;
    }

    NavigableMap<NodeId, Growth> growth() {
        return growth;
    }

    void setStartedEmpty(boolean isSo) {
        startedEmpty = isSo;
    }

    /**
     * Whether the shard counts as started empty once this is committed.
     *
     * @param before whether it does until then
     */
    public boolean startedEmpty(boolean before) {
        return startedEmpty == null ? before : startedEmpty;
    }

    void whenDurable(Runnable task) {
        durable.add(task);
    }

    /** Whom to tell once this is durable. */
    public List<Runnable> durable() {
        return durable;
    }

    /** About what they take. */
    public long bytes() {
        return bytes;
    }
}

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
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Rows that are changed and not yet committed. They lie over what is committed. */
public final class Changes {

    /** A row as it will be. */
    public interface Row {

        /** Its bytes, which nobody may change, or null where it is removed. */
        byte @Nullable [] value();

        boolean isRemoved();

        /** The room that its value takes. */
        long sizeBytes();
    }

    /** One that has an array to itself. */
    @SuppressWarnings("ArrayRecordComponent") // compared by nobody
    private record Loose(byte @Nullable [] value) implements Row {

        @Override
        public boolean isRemoved() {
            return value == null;
        }

        @Override
        public long sizeBytes() {
            return value == null ? 0 : value.length;
        }
    }

    /** Finds room for rows that stay for long, and gives none of it back. */
    @FunctionalInterface
    public interface Keeper {

        /** Returns a row with this value: the one before, where it has taken that one's room. */
        Row keep(@Nullable Row before, byte[] value);
    }

    /** By how much the hints of a target grow. */
    record Growth(long hints, long bytes, boolean removed) {
        static final Growth NONE = new Growth(0, 0, false);
    }

    /** What a row weighs besides key and value. */
    private static final long OVERHEAD_BYTES = 128;

    private final Map<Table, RowMap<Row>> rows = new EnumMap<>(Table.class);
    private final NavigableMap<NodeId, Growth> growth = new TreeMap<>();
    private final List<Runnable> durable = new ArrayList<>();
    private volatile SortedSet<NodeId> targets = Collections.emptySortedSet();
    private @Nullable Boolean startedEmpty;
    private long bytes;

    /** None yet. */
    public Changes(RowMap.Maps maps) {
        for (Table table : Table.BESIDE) {
            rows.put(table, new RowMap<>(maps));
        }
    }

    /** The row that lies over the committed one, or null if that is in force. */
    public @Nullable Row get(Table table, byte[] key) {
        return rows(table).get(key);
    }

    /** What lies over the committed rows of a table, to be read. */
    public RowMap<Row> rows(Table table) {
        RowMap<Row> map = rows.get(table);
        if (map == null) {
            throw new IllegalStateException("no table " + table);
        }
        return map;
    }

    void put(Table table, byte[] key, byte[] value) {
        put(rows(table), key, new Loose(value));
    }

    void remove(Table table, byte[] key) {
        put(rows(table), key, new Loose(null));
    }

    private void put(RowMap<Row> map, byte[] key, Row row) {
        RowMap.Place<Row> place = map.place(key);
        bytes -= place == null ? 0 : place.row().sizeBytes();
        put(map, key, place, row);
    }

    private void put(RowMap<Row> map, byte[] key, RowMap.@Nullable Place<Row> place, Row row) {
        bytes += row.sizeBytes();
        if (place == null) {
            map.add(new RowMap.Place<>(key, row));
            bytes += OVERHEAD_BYTES + key.length;
        } else {
            place.replace(row);
        }
    }

    /** Lays the rows of later changes over these. */
    public void cover(Changes later, Keeper keeper) {
        later.rows.forEach((table, map) -> map.forEach(place -> cover(rows(table), place, keeper)));
    }

    private void cover(RowMap<Row> map, RowMap.Place<Row> later, Keeper keeper) {
        RowMap.Place<Row> place = map.place(later.key());
        Row before = place == null ? null : place.row();
        byte[] value = later.row().value();
        Row kept = value == null || value.length == 0 ? later.row() : keeper.keep(before, value);
        if (!kept.equals(before)) {
            put(map, later.key(), place, kept);
        }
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

    /** Shows each row of a table, in the order in which their keys came. */
    public void forEach(Table table, BiConsumer<byte[], Row> consumer) {
        rows(table).forEach(place -> consumer.accept(place.key(), place.row()));
    }

    /** About what they take. */
    public long bytes() {
        return bytes;
    }
}

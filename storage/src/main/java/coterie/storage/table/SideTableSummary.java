package coterie.storage.table;

import coterie.ring.NodeId;
import coterie.storage.HintCount;
import coterie.storage.PendingRepair;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.HintCodec;
import coterie.storage.codec.KeyCodec;
import coterie.storage.codec.PendingRepairCodec;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/**
 * A summary of the committed side tables: the hint counts per target, and all pending repairs. It
 * is immutable, so any thread may read it.
 *
 * @param hints the counts of the targets that have hints
 * @param owed the pending repairs, each with the number of the last commit that recorded it
 * @param heads the last known position of each target's oldest hint in the order index. The next
 *     search starts there; otherwise each commit would scan all delivered hints that are still in
 *     LMDB
 * @param hasExpiries whether the expiry index has had a row since the shard was opened
 */
public record SideTableSummary(
        SortedMap<NodeId, HintCount> hints,
        SortedMap<PendingRepair, Long> owed,
        Map<NodeId, byte[]> heads,
        boolean hasExpiries) {

    /** Of empty tables. */
    public static final SideTableSummary EMPTY =
            new SideTableSummary(
                    Collections.unmodifiableSortedMap(new TreeMap<>()),
                    Collections.unmodifiableSortedMap(new TreeMap<>()),
                    Map.of(),
                    false);

    /** Sums up the tables, once, when the shard is opened: a walk over the order of hints. */
    public static SideTableSummary load(Rows rows) {
        SortedMap<NodeId, HintCount> hints = new TreeMap<>();
        SortedMap<PendingRepair, Long> owed = new TreeMap<>();
        rows.walk(
                ShardTable.HINT_ORDER,
                new byte[] {0},
                (key, value) -> {
                    try {
                        count(hints, KeyCodec.decodeTarget(new Input(key)), value, rows);
                    } catch (MalformedException e) {
                        rows.damaged(ShardTable.HINT_ORDER, e);
                    }
                    return true;
                });
        rows.walk(
                ShardTable.OWED,
                new byte[] {0},
                (key, value) -> {
                    try {
                        owed.put(PendingRepairCodec.decode(key), new Input(value).u64());
                    } catch (MalformedException e) {
                        rows.damaged(ShardTable.OWED, e);
                    }
                    return true;
                });
        boolean[] hasExpiries = {false};
        rows.walk(
                ShardTable.EXPIRIES,
                new byte[] {0},
                (_, _) -> {
                    hasExpiries[0] = true;
                    return false;
                });
        return new SideTableSummary(
                Collections.unmodifiableSortedMap(hints),
                Collections.unmodifiableSortedMap(owed),
                Map.of(),
                hasExpiries[0]);
    }

    /**
     * A row that cannot be read counts as a hint, the oldest there is, so that somebody looks for
     * it and finds it out.
     */
    private static void count(
            SortedMap<NodeId, HintCount> hints, NodeId target, ByteBuffer value, Rows rows) {
        HintCount before = hints.get(target);
        long number = before == null ? 0 : before.hints();
        long bytes = before == null ? 0 : before.bytes();
        long oldestMillis = 0;
        try {
            HintCodec.Row row = HintCodec.decodeRow(value);
            bytes += row.weightBytes();
            oldestMillis = before == null ? row.sinceMillis() : before.oldestSinceMillis();
        } catch (MalformedException e) {
            rows.damaged(ShardTable.HINT_ORDER, e);
        }
        hints.put(target, new HintCount(target, number + 1, bytes, oldestMillis));
    }

    /**
     * The same after a commit.
     *
     * @param changes what was committed
     * @param rows as they are now
     */
    public SideTableSummary after(RowChanges changes, Rows rows) {
        SortedMap<NodeId, HintCount> newHints = hints;
        Map<NodeId, byte[]> newHeads = new TreeMap<>(heads);
        if (!changes.growth().isEmpty()) {
            SortedMap<NodeId, HintCount> counts = new TreeMap<>(hints);
            changes.growth()
                    .forEach((target, growth) ->
                            grow(
                                    counts,
                                    target,
                                    growth,
                                    () -> oldestSince(target, newHeads, rows)));
            newHints = Collections.unmodifiableSortedMap(counts);
        }
        SortedMap<PendingRepair, Long> newOwed = new TreeMap<>(owed);
        changes.rows(ShardTable.OWED)
                .forEach((key, row) -> {
                    byte[] value = row.value();
                    if (value == null) {
                        newOwed.remove(decoded(key));
                    } else {
                        newOwed.put(decoded(key), ByteBuffer.wrap(value).getLong());
                    }
                });
        return new SideTableSummary(
                newHints,
                Collections.unmodifiableSortedMap(newOwed),
                newHeads,
                hasExpiries || !changes.rows(ShardTable.EXPIRIES).isEmpty());
    }

    private static PendingRepair decoded(byte[] key) {
        try {
            return PendingRepairCodec.decode(ByteBuffer.wrap(key));
        } catch (MalformedException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    private static void grow(
            SortedMap<NodeId, HintCount> counts,
            NodeId target,
            RowChanges.Growth growth,
            LongSupplier oldestSince) {
        HintCount before = counts.get(target);
        HintCount was = before == null ? new HintCount(target, 0, 0, 0) : before;
        long number = was.hints() + growth.hints();
        if (number <= 0) {
            counts.remove(target);
            return;
        }
        boolean sameOldest = was.hints() > 0 && !growth.removed();
        long oldest = sameOldest ? was.oldestSinceMillis() : oldestSince.getAsLong();
        counts.put(target, new HintCount(target, number, was.bytes() + growth.bytes(), oldest));
    }

    /**
     * A new hint has a higher number than all before it, so none comes to stand before the head.
     */
    private static long oldestSince(NodeId target, Map<NodeId, byte[]> heads, Rows rows) {
        Output from = new Output();
        KeyCodec.encodeTarget(from, target);
        long[] since = {0};
        rows.walk(
                ShardTable.HINT_ORDER,
                heads.getOrDefault(target, from.toBytes()),
                (key, value) -> {
                    byte[] head = new byte[key.remaining()];
                    key.get(key.position(), head);
                    heads.put(target, head);
                    try {
                        since[0] = new Input(value).u64();
                    } catch (MalformedException e) {
                        rows.damaged(ShardTable.HINT_ORDER, e);
                    }
                    return false;
                });
        return since[0];
    }

    /** The bytes of a target's hints, 0 if it has none. */
    long bytesOf(NodeId target) {
        HintCount count = hints.get(target);
        return count == null ? 0 : count.bytes();
    }

    /** How many hints there are in all. */
    public long hintCount() {
        return hints.values().stream().mapToLong(HintCount::hints).sum();
    }

    /** What all hints weigh. */
    public long hintBytes() {
        return hints.values().stream().mapToLong(HintCount::bytes).sum();
    }
}

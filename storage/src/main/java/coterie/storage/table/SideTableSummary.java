package coterie.storage.table;

import coterie.ring.NodeId;
import coterie.storage.HintBacklog;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.codec.HintCodec;
import coterie.storage.codec.KeyCodec;
import coterie.storage.codec.PendingRepairCodec;
import coterie.storage.row.PendingRepair;
import coterie.storage.scan.ShardTable;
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
 * @param pendingRepairs the pending repairs, each with the number of the last commit that recorded
 *     it
 * @param oldestHintKeys the last known position of each target's oldest hint in the order index.
 *     The next search starts there; otherwise each commit would scan all delivered hints that are
 *     still in LMDB
 * @param hasExpiries whether the expiry index has had a row since the shard was opened
 */
public record SideTableSummary(
        SortedMap<NodeId, HintBacklog> hints,
        SortedMap<PendingRepair, Long> pendingRepairs,
        Map<NodeId, byte[]> oldestHintKeys,
        boolean hasExpiries) {

    public static final SideTableSummary EMPTY =
            new SideTableSummary(
                    Collections.unmodifiableSortedMap(new TreeMap<>()),
                    Collections.unmodifiableSortedMap(new TreeMap<>()),
                    Map.of(),
                    false);

    /** Builds the summary when the shard is opened, which scans the entire hint order index. */
    public static SideTableSummary load(Rows rows) {
        SortedMap<NodeId, HintBacklog> hints = new TreeMap<>();
        SortedMap<PendingRepair, Long> pendingRepairs = new TreeMap<>();
        rows.walk(
                ShardTable.HINT_ORDER,
                new byte[] {0},
                (key, value) -> {
                    try {
                        countHint(hints, KeyCodec.decodeTarget(new Input(key)), value, rows);
                    } catch (MalformedException e) {
                        rows.reportCorruption(ShardTable.HINT_ORDER, e);
                    }
                    return true;
                });
        rows.walk(
                ShardTable.PENDING_REPAIRS,
                new byte[] {0},
                (key, value) -> {
                    try {
                        pendingRepairs.put(PendingRepairCodec.decode(key), new Input(value).u64());
                    } catch (MalformedException e) {
                        rows.reportCorruption(ShardTable.PENDING_REPAIRS, e);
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
                Collections.unmodifiableSortedMap(pendingRepairs),
                Map.of(),
                hasExpiries[0]);
    }

    /**
     * Adds a row of the order index to its target's totals. An unreadable row counts as the oldest
     * possible hint, so that a hint scan reaches it and handles the corruption.
     */
    private static void countHint(
            SortedMap<NodeId, HintBacklog> hints, NodeId target, ByteBuffer value, Rows rows) {
        HintBacklog existing = hints.get(target);
        long hintCount = existing == null ? 0 : existing.hints();
        long bytes = existing == null ? 0 : existing.bytes();
        long oldestMillis = 0;
        try {
            HintCodec.OrderIndexRow row = HintCodec.decodeRow(value);
            bytes += row.accountedBytes();
            oldestMillis =
                    existing == null ? row.createdAtMillis() : existing.oldestCreatedAtMillis();
        } catch (MalformedException e) {
            rows.reportCorruption(ShardTable.HINT_ORDER, e);
        }
        hints.put(target, new HintBacklog(target, hintCount + 1, bytes, oldestMillis));
    }

    /**
     * Returns the summary updated for a commit.
     *
     * @param changes the committed changes
     * @param rows the rows after the commit
     */
    public SideTableSummary afterCommit(RowChanges changes, Rows rows) {
        SortedMap<NodeId, HintBacklog> newHints = hints;
        Map<NodeId, byte[]> newOldestHintKeys = new TreeMap<>(oldestHintKeys);
        if (!changes.hintDeltas().isEmpty()) {
            SortedMap<NodeId, HintBacklog> counts = new TreeMap<>(hints);
            changes.hintDeltas()
                    .forEach((target, delta) ->
                            applyHintDelta(
                                    counts,
                                    target,
                                    delta,
                                    () -> findOldestHintMillis(target, newOldestHintKeys, rows)));
            newHints = Collections.unmodifiableSortedMap(counts);
        }
        SortedMap<PendingRepair, Long> newPendingRepairs = new TreeMap<>(pendingRepairs);
        changes.rows(ShardTable.PENDING_REPAIRS)
                .forEach((key, row) -> {
                    byte[] value = row.value();
                    if (value == null) {
                        newPendingRepairs.remove(decodePendingRepair(key));
                    } else {
                        newPendingRepairs.put(
                                decodePendingRepair(key), ByteBuffer.wrap(value).getLong());
                    }
                });
        return new SideTableSummary(
                newHints,
                Collections.unmodifiableSortedMap(newPendingRepairs),
                newOldestHintKeys,
                hasExpiries || !changes.rows(ShardTable.EXPIRIES).isEmpty());
    }

    private static PendingRepair decodePendingRepair(byte[] key) {
        try {
            return PendingRepairCodec.decode(ByteBuffer.wrap(key));
        } catch (MalformedException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    private static void applyHintDelta(
            SortedMap<NodeId, HintBacklog> counts,
            NodeId target,
            RowChanges.HintDelta delta,
            LongSupplier oldestHintMillis) {
        HintBacklog existing = counts.get(target);
        HintBacklog previous = existing == null ? new HintBacklog(target, 0, 0, 0) : existing;
        long hintCount = previous.hints() + delta.hints();
        if (hintCount <= 0) {
            counts.remove(target);
            return;
        }
        boolean sameOldest = previous.hints() > 0 && !delta.anyRemoved();
        long oldest = sameOldest ? previous.oldestCreatedAtMillis() : oldestHintMillis.getAsLong();
        counts.put(
                target,
                new HintBacklog(target, hintCount, previous.bytes() + delta.bytes(), oldest));
    }

    /**
     * The search can start at the previously oldest hint, because a new hint always has a higher
     * order number.
     */
    private static long findOldestHintMillis(
            NodeId target, Map<NodeId, byte[]> oldestHintKeys, Rows rows) {

        long[] sinceMillis = {0};
        rows.walk(
                ShardTable.HINT_ORDER,
                oldestHintKeys.getOrDefault(target, RowKeys.hintTargetPrefix(target)),
                (key, value) -> {
                    oldestHintKeys.put(target, RowKeys.copyOf(key));
                    try {
                        sinceMillis[0] = new Input(value).u64();
                    } catch (MalformedException e) {
                        rows.reportCorruption(ShardTable.HINT_ORDER, e);
                    }
                    return false;
                });
        return sinceMillis[0];
    }

    /** The bytes of a target's hints, 0 if it has none. */
    long bytesOf(NodeId target) {
        HintBacklog count = hints.get(target);
        return count == null ? 0 : count.bytes();
    }

    public long hintCount() {
        return hints.values().stream().mapToLong(HintBacklog::hints).sum();
    }

    /** The total size of all hints. */
    public long hintBytes() {
        return hints.values().stream().mapToLong(HintBacklog::bytes).sum();
    }
}

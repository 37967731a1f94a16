package coterie.storage.table;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.codec.HintCodec;
import coterie.storage.codec.KeyCodec;
import coterie.storage.codec.VersionCodec;
import coterie.storage.row.Hint;
import coterie.storage.row.HintLookup;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.ShardTable;
import coterie.storage.scan.TombstoneScan;
import coterie.storage.update.Slot;
import coterie.storage.version.CausalContext;
import coterie.storage.version.DivergedException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/** Reads the side tables, which a shard stores in addition to its records. */
public final class SideTableReader {

    private static final byte[] MIN_KEY = {0};

    private SideTableReader() {}

    public static HintLookup hint(Rows rows, Slot.Hint slot) {
        return decodeHint(rows.get(ShardTable.HINTS, RowKeys.hint(slot)), rows);
    }

    static HintLookup decodeHint(@Nullable ByteBuffer value, Rows rows) {
        if (value == null) {
            return HintLookup.Missing.MISSING;
        }
        try {
            return new HintLookup.Found(HintCodec.decode(value));
        } catch (MalformedException e) {
            rows.reportCorruption(ShardTable.HINTS, e);
            return HintLookup.Corrupt.CORRUPT;
        }
    }

    /** The placeholder key for a corrupt order-index row that matches no hint. */
    private static final Key UNKNOWN_KEY = Key.of("unknown", MIN_KEY);

    /** A callback for hints that could not be read. */
    @FunctionalInterface
    public interface UnreadableHintListener {
        /**
         * Called if the hint with this order number is corrupt, or its order-index row is corrupt
         * or refers to a hint that no longer exists.
         */
        void onUnreadable(Slot.Hint slot, long order);
    }

    /**
     * Scans all hints of a target for the order numbers whose index rows are unreadable. A number
     * that matches no readable hint may belong to a corrupt hint. The scan is expensive, but runs
     * only once per corruption.
     */
    public static void findHintsByOrder(
            Rows rows, NodeId target, SortedSet<Long> orders, UnreadableHintListener listener) {
        Deque<Slot.Hint> corruptSlots = new ArrayDeque<>();
        rows.walk(
                ShardTable.HINTS,
                RowKeys.hintTargetPrefix(target),
                null,
                (key, value) -> {
                    try {
                        Slot.Hint slot = new Slot.Hint(target, KeyCodec.decodeHintKey(key));
                        switch (decodeHint(value, rows)) {
                            case HintLookup.Found(Hint hint) -> {
                                if (orders.remove(hint.order())) {
                                    listener.onUnreadable(slot, hint.order());
                                }
                            }
                            case HintLookup.Corrupt _ -> corruptSlots.add(slot);
                            case HintLookup.Missing _ -> {}
                        }
                    } catch (MalformedException e) {
                        rows.reportCorruption(ShardTable.HINTS, e);
                    }
                    return true;
                });
        for (long order : orders) {
            Slot.Hint slot = corruptSlots.poll();
            listener.onUnreadable(slot != null ? slot : new Slot.Hint(target, UNKNOWN_KEY), order);
        }
    }

    /**
     * The greatest hint order number, change position or commit number in any row. A shard that has
     * lost its counters needs this to avoid reusing a number.
     */
    public static long maxStoredSequenceNumber(Rows rows) {
        long[] greatest = {new ChangeIndexRows(rows).greatestPosition()};
        rows.walk(
                ShardTable.HINT_ORDER,
                MIN_KEY,
                (key, _) -> {
                    greatest[0] = Math.max(greatest[0], key.getLong(key.limit() - Long.BYTES));
                    return true;
                });
        for (ShardTable table :
                List.of(ShardTable.TOMBSTONES, ShardTable.PENDING_REPAIRS, ShardTable.FOLDS)) {
            rows.walk(
                    table,
                    MIN_KEY,
                    (_, value) -> {
                        greatest[0] = Math.max(greatest[0], value.getLong(value.position()));
                        return true;
                    });
        }
        return greatest[0];
    }

    /**
     * Decodes a row of the tombstone index. The context after the timestamp is absent if the whole
     * record is to be purged, and in all rows from the first version of format 2.
     */
    public static TombstoneScan.Entry decodeTombstoneEntry(Key key, ByteBuffer value)
            throws MalformedException {
        Input in = new Input(value);
        long commit = in.u64();
        long storedAtMillis = in.u64();
        CausalContext prunableEntries =
                in.remaining() == 0 ? CausalContext.EMPTY : VersionCodec.decodeContext(in);
        return new TombstoneScan.Entry(key, commit, storedAtMillis, prunableEntries);
    }

    /**
     * Merges this node's record with the hints that it stores for the same key.
     *
     * @param targets the nodes for which there may be hints
     * @return the merged record, marked as unverified if a hint is corrupt
     * @throws DivergedException if a hint contradicts the record
     */
    public static RecordLookup withHints(
            RecordLookup localRecord, Key key, Rows rows, Collection<NodeId> targets) {
        RecordLookup merged = localRecord;
        for (NodeId target : targets) {
            merged =
                    switch (hint(rows, new Slot.Hint(target, key))) {
                        case HintLookup.Missing _ -> merged;
                        case HintLookup.Corrupt _ -> asUnverified(merged);
                        case HintLookup.Found(Hint hint) -> merge(merged, hint.record());
                    };
        }
        return merged;
    }

    private static RecordLookup merge(RecordLookup current, StoredRecord hinted) {
        if (!(current instanceof RecordLookup.Found found)) {
            return new RecordLookup.Found(
                    new StoredRecord(
                            hinted.siblings(), hinted.replicaCount(), null, current.verified()));
        }
        StoredRecord record = found.record();
        return new RecordLookup.Found(
                new StoredRecord(
                        record.siblings().merge(hinted.siblings()),
                        Math.max(record.replicaCount(), hinted.replicaCount()),
                        record.actor(),
                        record.verified()));
    }

    /** Marks a result as possibly lacking writes that this node has received. */
    public static RecordLookup asUnverified(RecordLookup current) {
        return switch (current) {
            case RecordLookup.Found(StoredRecord record) ->
                    new RecordLookup.Found(
                            new StoredRecord(
                                    record.siblings(),
                                    record.replicaCount(),
                                    record.actor(),
                                    false));
            case RecordLookup.Missing _, RecordLookup.Corrupt _ -> RecordLookup.Corrupt.CORRUPT;
        };
    }
}

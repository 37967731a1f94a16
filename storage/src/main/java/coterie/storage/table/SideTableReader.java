package coterie.storage.table;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.Hint;
import coterie.storage.HintLookup;
import coterie.storage.RecordLookup;
import coterie.storage.Slot;
import coterie.storage.StoredRecord;
import coterie.storage.TombstoneScan;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.codec.HintCodec;
import coterie.storage.codec.KeyCodec;
import coterie.storage.codec.VersionCodec;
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

    /** The hint in a slot. */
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

    /** In the place of the key that a row cannot tell, and of which no hint bears its number. */
    private static final Key UNKNOWN_KEY = Key.of("unknown", MIN_KEY);

    /** A callback for hints that could not be read. */
    @FunctionalInterface
    public interface UnreadableHintListener {
        /**
         * The hint under this order number is damaged, or the number's row is, or it has outlived
         * its hint.
         */
        void onUnreadable(Slot.Hint slot, long order);
    }

    /**
     * Looks through all hints of a target for those under some numbers whose rows cannot be read. A
     * number that no hint bears may be that of one which is damaged itself. Costly, and done once
     * for a damage of the disk.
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
     * The greatest number that any row bears: of a hint's order, a change or a commit. For a shard
     * whose own count is lost, which must not give one of them again.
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

    /** Rows of records that go whole end after the time, as all did in format 2's first version. */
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
     * An own record together with the hints under its key.
     *
     * @param targets those that may have hints
     * @return unverified, where a hint is damaged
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

    /** The same, but no longer all that this node was ever told. */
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

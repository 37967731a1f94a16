package coterie.storage.table;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.Partitioner;
import coterie.storage.Change;
import coterie.storage.DiscardCorruptHint;
import coterie.storage.DotSource;
import coterie.storage.ExpireHint;
import coterie.storage.Hint;
import coterie.storage.HintLookup;
import coterie.storage.PendingRepair;
import coterie.storage.PendingRepairChange;
import coterie.storage.Purge;
import coterie.storage.Slot;
import coterie.storage.StoredRecord;
import coterie.storage.Update;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.HintCodec;
import coterie.storage.codec.VersionCodec;
import coterie.storage.map.Folding;
import coterie.storage.map.TotalVersion;
import coterie.storage.version.CausalContext;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Applies one transaction's changes to the side tables, on top of their committed rows. Only the
 * shard's writer uses it.
 *
 * <p>The hints for each target have a size limit. Beyond it, a hint that may count towards W is
 * rejected, so that it does not count. Any other hint is dropped, and the same transaction records
 * a pending repair with its target, so a hint is never lost silently.
 */
public final class SideTransaction {

    /**
     * The parameters of a transaction.
     *
     * @param nowMillis this node's wall clock
     * @param commit the number of the commit that will contain the transaction
     * @param hintBytesPerTarget the maximum size of the hints for one target
     * @param keptIdle the maximum number of idle entries that a context keeps permanently; see
     *     {@link Purge}
     */
    public record Terms(
            Partitioner partitioner,
            DotSource dots,
            long nowMillis,
            long commit,
            long hintBytesPerTarget,
            int keptIdle) {}

    private final Rows rows;
    private final SideTableSummary ledger;
    private final RowChanges changes;
    private final Terms terms;

    /**
     * One over committed rows.
     *
     * @param ledger the committed rows summed up
     * @param changes what was changed since, by which this transaction's own are collected
     */
    public SideTransaction(Rows rows, SideTableSummary ledger, RowChanges changes, Terms terms) {
        this.rows = rows;
        this.ledger = ledger;
        this.changes = changes;
        this.terms = terms;
    }

    /**
     * Decides on a hint. Each hint of a commit is measured by itself: a commit of several for one
     * target may pass its bound.
     *
     * @return null if there is no room for it within the target's bound
     * @throws coterie.storage.version.DivergedException if it contradicts what is held
     */
    public @Nullable StagedChange decide(Slot.Hint slot, Update update) {
        HintLookup before = hint(slot);
        if (update instanceof DiscardCorruptHint(long order)) {
            return new StagedChange(
                    before instanceof HintLookup.Damaged
                            ? Change.Remove.REMOVE
                            : Change.Differs.DIFFERS,
                    () -> discard(slot, before, order));
        }
        if (update instanceof ExpireHint && before.counted()) {
            return StagedChange.toLeave(Change.Differs.DIFFERS);
        }
        Change change = update.apply(before.held(), terms.dots());
        boolean counted = update.countedAfter(before.counted());
        return switch (change) {
            case Change.Store(StoredRecord record, var _) -> {
                if (hasRoom(slot, before, record)) {
                    yield new StagedChange(change, () -> put(slot, before, record, counted));
                }
                boolean countsItself = update.countedAfter(false);
                yield countsItself
                        ? null
                        : new StagedChange(Change.Dropped.DROPPED, () -> notePendingRepair(slot));
            }
            case Change.Keep _
                    when before instanceof HintLookup.Found(Hint hint)
                            && hint.counted() != counted ->
                    new StagedChange(change, () -> put(slot, hint, hint.record(), counted));
            case Change.Remove _ -> new StagedChange(change, () -> remove(slot, before));
            case Change.Keep _, Change.Differs _, Change.Dropped _, Change.WriteRejection _ ->
                    StagedChange.toLeave(change);
        };
    }

    private boolean hasRoom(Slot.Hint slot, HintLookup before, StoredRecord record) {
        long more = Hint.weightBytes(slot.key(), record) - weightOf(slot, before);
        return more <= 0
                || ledger.bytesOf(slot.target()) + changes.growthOf(slot.target()).bytes() + more
                        <= terms.hintBytesPerTarget();
    }

    private static long weightOf(Slot.Hint slot, HintLookup held) {
        return held instanceof HintLookup.Found(Hint hint)
                ? Hint.weightBytes(slot.key(), hint.record())
                : 0;
    }

    private void put(Slot.Hint slot, HintLookup before, StoredRecord record, boolean counted) {
        switch (before) {
            case HintLookup.Found(Hint hint) -> put(slot, hint, record, counted);
            case HintLookup.Missing _ -> putFirst(slot, record, counted);
            case HintLookup.Damaged _ -> {
                notePendingRepair(slot);
                putFirst(slot, record, counted);
            }
        }
    }

    private void putFirst(Slot.Hint slot, StoredRecord record, boolean counted) {
        write(slot, new Hint(record, counted, terms.nowMillis(), terms.dots().next()));
        changes.grow(slot.target(), 1, Hint.weightBytes(slot.key(), record));
    }

    private void put(Slot.Hint slot, Hint before, StoredRecord record, boolean counted) {
        write(slot, new Hint(record, counted, before.sinceMillis(), before.order()));
        changes.grow(
                slot.target(),
                0,
                Hint.weightBytes(slot.key(), record)
                        - Hint.weightBytes(slot.key(), before.record()));
    }

    private void write(Slot.Hint slot, Hint hint) {
        Output out = new Output();
        HintCodec.encode(out, hint);
        changes.put(ShardTable.HINTS, RowKeys.hint(slot), out.toBytes());
        out.clear();
        long weightBytes = Hint.weightBytes(slot.key(), hint.record());
        HintCodec.encode(out, new HintCodec.Row(hint.sinceMillis(), weightBytes, slot.key()));
        changes.put(
                ShardTable.HINT_ORDER,
                RowKeys.hintOrder(slot.target(), hint.order()),
                out.toBytes());
    }

    private void remove(Slot.Hint slot, HintLookup before) {
        switch (before) {
            case HintLookup.Missing _ -> {}
            case HintLookup.Found(Hint hint) -> {
                changes.remove(ShardTable.HINTS, RowKeys.hint(slot));
                removeOrder(slot.target(), hint.order());
            }
            case HintLookup.Damaged _ -> {
                changes.remove(ShardTable.HINTS, RowKeys.hint(slot));
                notePendingRepair(slot);
            }
        }
    }

    /**
     * A damaged hint does not tell its order number, so whoever overwrote one left its row here. A
     * damaged row is written again where its hint is sound.
     */
    private void discard(Slot.Hint slot, HintLookup before, long order) {
        boolean isItsOwn = before instanceof HintLookup.Found(Hint hint) && hint.order() == order;
        if (isItsOwn && isListed(slot.target(), order)) {
            return;
        }
        removeOrder(slot.target(), order);
        if (isItsOwn && before instanceof HintLookup.Found(Hint hint)) {
            write(slot, hint);
            changes.grow(slot.target(), 1, Hint.weightBytes(slot.key(), hint.record()));
        } else if (before instanceof HintLookup.Damaged) {
            remove(slot, before);
        }
    }

    private boolean isListed(NodeId target, long order) {
        ByteBuffer row = get(ShardTable.HINT_ORDER, RowKeys.hintOrder(target, order));
        if (row == null) {
            return false;
        }
        try {
            HintCodec.decodeRow(row);
            return true;
        } catch (MalformedException _) {
            return false;
        }
    }

    /**
     * A row that cannot be read was counted as a hint of no weight, see {@link SideTableSummary}.
     */
    private void removeOrder(NodeId target, long order) {
        byte[] key = RowKeys.hintOrder(target, order);
        ByteBuffer row = get(ShardTable.HINT_ORDER, key);
        if (row != null) {
            changes.remove(ShardTable.HINT_ORDER, key);
            long weightBytes = 0;
            try {
                weightBytes = HintCodec.decodeRow(row).weightBytes();
            } catch (MalformedException e) {
                rows.damaged(ShardTable.HINT_ORDER, e);
            }
            changes.grow(target, -1, -weightBytes);
        }
    }

    private HintLookup hint(Slot.Hint slot) {
        return SideReader.held(get(ShardTable.HINTS, RowKeys.hint(slot)), rows);
    }

    private @Nullable ByteBuffer get(ShardTable table, byte[] key) {
        Row over = changes.get(table, key);
        return over == null ? rows.get(table, key) : over.buffer();
    }

    private void notePendingRepair(Slot.Hint slot) {
        note(
                new PendingRepair(
                        terms.partitioner().of(slot.key()),
                        slot.target(),
                        PendingRepair.Reason.MISSED_HINT));
    }

    private void note(PendingRepair owed) {
        changes.put(ShardTable.OWED, RowKeys.owed(owed), RowKeys.number(terms.commit()));
    }

    /** Changes what is owed. The task is for whoever commits it, to be run after that. */
    public void apply(PendingRepairChange change, Runnable durable) {
        switch (change) {
            case PendingRepairChange.Note(PendingRepair owed) -> note(owed);
            case PendingRepairChange.Settle(PendingRepair owed, long asOfCommit) -> {
                ByteBuffer noted = get(ShardTable.OWED, RowKeys.owed(owed));
                if (noted != null && noted.getLong(noted.position()) <= asOfCommit) {
                    changes.remove(ShardTable.OWED, RowKeys.owed(owed));
                }
            }
            case PendingRepairChange.AcknowledgeStart(List<PendingRepair> all) -> {
                all.forEach(this::note);
                changes.setStartedEmpty(false);
            }
            case PendingRepairChange.Forgot _ -> {
                terms.dots().renew();
                changes.setStartedEmpty(true);
            }
        }
        changes.whenDurable(durable);
    }

    /**
     * Lists an own record of which something is to be forgotten one day. One whose context has
     * grown long stays listed as it was while anything of that is left, for a key that is written
     * all the time would never be old enough.
     */
    public void list(Key key, byte[] recordKey, StoredRecord record) {
        boolean goesWhole = Purge.holdsTombstonesAlone(record);
        CausalContext idle = goesWhole ? CausalContext.EMPTY : record.siblings().idle();
        if (goesWhole || listed(key, recordKey).common(idle).isEmpty()) {
            Output out = new Output();
            out.u64(terms.commit());
            out.u64(terms.nowMillis());
            if (!goesWhole) {
                VersionCodec.encode(out, idle);
            }
            changes.put(ShardTable.TOMBSTONES, recordKey, out.toBytes());
        }
    }

    private CausalContext listed(Key key, byte[] recordKey) {
        ByteBuffer row = get(ShardTable.TOMBSTONES, recordKey);
        try {
            return row == null ? CausalContext.EMPTY : SideReader.entry(key, row).idle();
        } catch (MalformedException e) {
            rows.damaged(ShardTable.TOMBSTONES, e);
            return CausalContext.EMPTY;
        }
    }

    /** Keeps a row for a map exactly while it has too many totals. A new row lists none yet. */
    public void noteTotals(byte[] recordKey, @Nullable StoredRecord record) {
        boolean hasRow = get(ShardTable.FOLDS, recordKey) != null;
        if (record == null || !Folding.isDue(record.siblings(), record.copies())) {
            if (hasRow) {
                changes.remove(ShardTable.FOLDS, recordKey);
            }
        } else if (!hasRow) {
            putTotals(recordKey, 0, List.of());
        }
    }

    /** Lists the totals of a map again, as of this commit. */
    public void listTotals(byte[] recordKey, StoredRecord record, long clusterMillis) {
        if (Folding.isDue(record.siblings(), record.copies())) {
            putTotals(
                    recordKey,
                    terms.commit(),
                    Folding.list(record.siblings(), record.actor(), clusterMillis));
        } else {
            changes.remove(ShardTable.FOLDS, recordKey);
        }
    }

    private void putTotals(byte[] recordKey, long commit, List<TotalVersion> totals) {
        Output out = new Output();
        out.u64(commit);
        TotalVersion.encode(out, totals);
        changes.put(ShardTable.FOLDS, recordKey, out.toBytes());
    }

    /** The record is gone, or nothing of it is to be forgotten. */
    public void unlist(byte[] recordKey) {
        changes.remove(ShardTable.TOMBSTONES, recordKey);
    }
}

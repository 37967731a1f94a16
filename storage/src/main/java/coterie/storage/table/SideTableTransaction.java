package coterie.storage.table;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.Partitioner;
import coterie.storage.PendingRepairChange;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.HintCodec;
import coterie.storage.codec.VersionCodec;
import coterie.storage.map.CounterFolding;
import coterie.storage.map.CounterSubtotalVersion;
import coterie.storage.row.Hint;
import coterie.storage.row.HintLookup;
import coterie.storage.row.PendingRepair;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.ShardTable;
import coterie.storage.update.Change;
import coterie.storage.update.DiscardCorruptHint;
import coterie.storage.update.DotSource;
import coterie.storage.update.ExpireHint;
import coterie.storage.update.Purge;
import coterie.storage.update.Slot;
import coterie.storage.update.StoreHint;
import coterie.storage.update.Update;
import coterie.storage.version.CausalContext;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Applies one transaction's changes to the side tables (hints, pending repairs and indexes), on top
 * of their committed rows. Only the shard's writer uses it.
 *
 * <p>The hints for each target node have a size limit. Beyond it, a hint that may count towards the
 * write quorum is rejected. Any other hint is dropped, and the same transaction records a pending
 * repair with its target, so a hint is never lost silently.
 */
public final class SideTableTransaction {

    /**
     * The parameters of a transaction.
     *
     * @param nowMillis this node's wall clock
     * @param commit the number of the commit that will contain the transaction
     * @param hintBytesPerTarget the maximum size of the hints for one target
     */
    public record CommitParameters(
            Partitioner partitioner,
            DotSource dotSource,
            long nowMillis,
            long commit,
            long hintBytesPerTarget) {}

    private final Rows rows;
    private final SideTableSummary summary;
    private final RowChanges changes;
    private final CommitParameters parameters;

    /**
     * @param summary summarizes the committed rows
     * @param changes the uncommitted changes, to which this transaction adds
     */
    public SideTableTransaction(
            Rows rows, SideTableSummary summary, RowChanges changes, CommitParameters parameters) {
        this.rows = rows;
        this.summary = summary;
        this.changes = changes;
        this.parameters = parameters;
    }

    /**
     * Plans an update of a hint. Each hint is checked against the size limit separately, so a
     * commit with several hints for one target may exceed the limit.
     *
     * @return null if the hint is rejected because it exceeds the target's limit
     * @throws coterie.storage.version.DivergedException if the update contradicts the stored hint
     */
    public @Nullable StagedChange stageHintUpdate(Slot.Hint slot, Update update) {
        if (update instanceof StoreHint hint && hint.isLeftToRepair()) {
            return new StagedChange(Change.HintDropped.DROPPED, () -> recordMissedHint(slot));
        }
        HintLookup existing = hint(slot);
        if (update instanceof DiscardCorruptHint(long order)) {
            return new StagedChange(
                    existing instanceof HintLookup.Corrupt
                            ? Change.Remove.REMOVE
                            : Change.VersionMismatch.VERSION_MISMATCH,
                    () -> discardCorrupt(slot, existing, order));
        }
        if (update instanceof ExpireHint && existing.countsTowardsQuorum()) {
            return StagedChange.noOp(Change.VersionMismatch.VERSION_MISMATCH);
        }
        Change change = update.apply(existing.toRecordLookup(), parameters.dotSource());
        boolean countsForQuorum = update.countsTowardsQuorum(existing.countsTowardsQuorum());
        return switch (change) {
            case Change.Store(StoredRecord record, var _, var _) -> {
                if (hasCapacity(slot, existing, record)) {
                    yield new StagedChange(
                            change, () -> putHint(slot, existing, record, countsForQuorum));
                }
                boolean updateCountsForQuorum = update.countsTowardsQuorum(false);
                yield updateCountsForQuorum
                        ? null
                        : new StagedChange(
                                Change.HintDropped.DROPPED, () -> recordMissedHint(slot));
            }
            case Change.Unchanged _
                    when existing instanceof HintLookup.Found(Hint hint)
                            && hint.countsTowardsQuorum() != countsForQuorum ->
                    new StagedChange(
                            change, () -> putHint(slot, hint, hint.record(), countsForQuorum));
            case Change.Remove _ -> new StagedChange(change, () -> removeHint(slot, existing));
            case Change.Unchanged _,
                    Change.VersionMismatch _,
                    Change.HintDropped _,
                    Change.WriteRejection _ ->
                    StagedChange.noOp(change);
        };
    }

    private boolean hasCapacity(Slot.Hint slot, HintLookup existing, StoredRecord record) {
        long addedBytes = Hint.accountedBytes(slot.key(), record) - sizeOf(slot, existing);
        return addedBytes <= 0
                || summary.bytesOf(slot.target())
                                + changes.hintDeltaOf(slot.target()).bytes()
                                + addedBytes
                        <= parameters.hintBytesPerTarget();
    }

    private static long sizeOf(Slot.Hint slot, HintLookup lookup) {
        return lookup instanceof HintLookup.Found(Hint hint)
                ? Hint.accountedBytes(slot.key(), hint.record())
                : 0;
    }

    private void putHint(
            Slot.Hint slot, HintLookup existing, StoredRecord record, boolean countsForQuorum) {
        switch (existing) {
            case HintLookup.Found(Hint hint) -> putHint(slot, hint, record, countsForQuorum);
            case HintLookup.Missing _ -> putNewHint(slot, record, countsForQuorum);
            case HintLookup.Corrupt _ -> {
                recordMissedHint(slot);
                putNewHint(slot, record, countsForQuorum);
            }
        }
    }

    private void putNewHint(Slot.Hint slot, StoredRecord record, boolean countsForQuorum) {
        writeHintRows(
                slot,
                new Hint(
                        record,
                        countsForQuorum,
                        parameters.nowMillis(),
                        parameters.dotSource().nextCounter()));
        changes.addHintDelta(slot.target(), 1, Hint.accountedBytes(slot.key(), record));
    }

    private void putHint(
            Slot.Hint slot, Hint existing, StoredRecord record, boolean countsForQuorum) {
        writeHintRows(
                slot,
                new Hint(record, countsForQuorum, existing.createdAtMillis(), existing.order()));
        changes.addHintDelta(
                slot.target(),
                0,
                Hint.accountedBytes(slot.key(), record)
                        - Hint.accountedBytes(slot.key(), existing.record()));
    }

    private void writeHintRows(Slot.Hint slot, Hint hint) {
        Output out = new Output();
        HintCodec.encode(out, hint);
        changes.put(ShardTable.HINTS, RowKeys.hint(slot), out.toBytes());
        changes.put(
                ShardTable.HINT_ORDER,
                RowKeys.hintOrder(slot.target(), hint.order()),
                hintOrderRow(slot.key(), hint));
    }

    public static byte[] hintOrderRow(Key key, Hint hint) {
        Output out = new Output();
        long sizeBytes = Hint.accountedBytes(key, hint.record());
        HintCodec.encode(out, new HintCodec.OrderIndexRow(hint.createdAtMillis(), sizeBytes, key));
        return out.toBytes();
    }

    private void removeHint(Slot.Hint slot, HintLookup existing) {
        switch (existing) {
            case HintLookup.Missing _ -> {}
            case HintLookup.Found(Hint hint) -> {
                changes.remove(ShardTable.HINTS, RowKeys.hint(slot));
                removeOrderRow(slot.target(), hint.order());
            }
            case HintLookup.Corrupt _ -> {
                changes.remove(ShardTable.HINTS, RowKeys.hint(slot));
                recordMissedHint(slot);
            }
        }
    }

    /**
     * Removes a corrupt hint or a stale order row. Overwriting a corrupt hint leaves its order row
     * behind, because its order number is unreadable. If only the order row is corrupt, it is
     * rewritten from the hint.
     */
    private void discardCorrupt(Slot.Hint slot, HintLookup existing, long order) {
        boolean orderMatchesHint =
                existing instanceof HintLookup.Found(Hint hint) && hint.order() == order;
        if (orderMatchesHint && hasReadableOrderRow(slot.target(), order)) {
            return;
        }
        removeOrderRow(slot.target(), order);
        if (orderMatchesHint && existing instanceof HintLookup.Found(Hint hint)) {
            writeHintRows(slot, hint);
            changes.addHintDelta(slot.target(), 1, Hint.accountedBytes(slot.key(), hint.record()));
        } else if (existing instanceof HintLookup.Corrupt) {
            removeHint(slot, existing);
        }
    }

    private boolean hasReadableOrderRow(NodeId target, long order) {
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
     * Removes a hint's row from the order index, and subtracts it from its target's totals. An
     * unreadable row subtracts no bytes, because {@link SideTableSummary} counted it with size 0.
     */
    private void removeOrderRow(NodeId target, long order) {
        byte[] key = RowKeys.hintOrder(target, order);
        ByteBuffer row = get(ShardTable.HINT_ORDER, key);
        if (row != null) {
            changes.remove(ShardTable.HINT_ORDER, key);
            long sizeBytes = 0;
            try {
                sizeBytes = HintCodec.decodeRow(row).accountedBytes();
            } catch (MalformedException e) {
                rows.reportCorruption(ShardTable.HINT_ORDER, e);
            }
            changes.addHintDelta(target, -1, -sizeBytes);
        }
    }

    private HintLookup hint(Slot.Hint slot) {
        return SideTableReader.decodeHint(get(ShardTable.HINTS, RowKeys.hint(slot)), rows);
    }

    private @Nullable ByteBuffer get(ShardTable table, byte[] key) {
        Row uncommitted = changes.get(table, key);
        return uncommitted == null ? rows.get(table, key) : uncommitted.buffer();
    }

    private void recordMissedHint(Slot.Hint slot) {
        recordPendingRepair(
                new PendingRepair(
                        parameters.partitioner().of(slot.key()),
                        slot.target(),
                        PendingRepair.Reason.MISSED_HINT));
    }

    private void recordPendingRepair(PendingRepair pendingRepair) {
        changes.put(
                ShardTable.PENDING_REPAIRS,
                RowKeys.pendingRepair(pendingRepair),
                RowKeys.encodeLong(parameters.commit()));
    }

    /** Updates the pending repairs. {@code onDurable} runs after the change is committed. */
    public void apply(PendingRepairChange change, Runnable onDurable) {
        switch (change) {
            case PendingRepairChange.MarkPending(PendingRepair pendingRepair) ->
                    recordPendingRepair(pendingRepair);
            case PendingRepairChange.MarkRepaired(PendingRepair pendingRepair, long asOfCommit) -> {
                ByteBuffer commitRow =
                        get(ShardTable.PENDING_REPAIRS, RowKeys.pendingRepair(pendingRepair));
                if (commitRow != null && commitRow.getLong(commitRow.position()) <= asOfCommit) {
                    changes.remove(
                            ShardTable.PENDING_REPAIRS, RowKeys.pendingRepair(pendingRepair));
                }
            }
            case PendingRepairChange.AcknowledgeLostWrites(List<PendingRepair> repairs) -> {
                repairs.forEach(this::recordPendingRepair);
                changes.setMayHaveLostData(false);
            }
            case PendingRepairChange.RecordRollback _ -> {
                parameters.dotSource().renewIncarnation();
                changes.setMayHaveLostData(true);
            }
        }
        changes.whenDurable(onDurable);
    }

    /**
     * Indexes a local record that has tombstones to purge or context entries to prune. An existing
     * index row is kept while any of its context entries is still prunable, because a frequently
     * written key would otherwise never become old enough to prune.
     */
    public void indexForPurge(Key key, byte[] recordKey, StoredRecord record) {
        boolean isOnlyTombstones = Purge.hasOnlyTombstones(record);
        CausalContext prunableEntries =
                isOnlyTombstones ? CausalContext.EMPTY : record.siblings().prunableEntries();
        if (isOnlyTombstones
                || indexedPrunableEntries(key, recordKey)
                        .commonEntries(prunableEntries)
                        .isEmpty()) {
            changes.put(
                    ShardTable.TOMBSTONES,
                    recordKey,
                    purgeRow(record, parameters.commit(), parameters.nowMillis()));
        }
    }

    public static byte[] purgeRow(StoredRecord record, long commit, long nowMillis) {
        Output out = new Output();
        out.u64(commit);
        out.u64(nowMillis);
        if (!Purge.hasOnlyTombstones(record)) {
            VersionCodec.encode(out, record.siblings().prunableEntries());
        }
        return out.toBytes();
    }

    private CausalContext indexedPrunableEntries(Key key, byte[] recordKey) {
        ByteBuffer row = get(ShardTable.TOMBSTONES, recordKey);
        try {
            return row == null
                    ? CausalContext.EMPTY
                    : SideTableReader.decodeTombstoneEntry(key, row).prunableEntries();
        } catch (MalformedException e) {
            rows.reportCorruption(ShardTable.TOMBSTONES, e);
            return CausalContext.EMPTY;
        }
    }

    /**
     * Keeps an index row for a map exactly while the map has too many counter totals. A new row
     * lists no totals yet.
     */
    public void updateFoldIndex(byte[] recordKey, @Nullable StoredRecord record, int regionCount) {
        boolean hasRow = get(ShardTable.FOLDS, recordKey) != null;
        if (record == null
                || !CounterFolding.isDue(record.siblings(), record.replicaCount() * regionCount)) {
            if (hasRow) {
                changes.remove(ShardTable.FOLDS, recordKey);
            }
        } else if (!hasRow) {
            putFoldCandidates(recordKey, 0, CausalContext.EMPTY, List.of());
        }
    }

    /** Lists the map's foldable totals again, as of this commit. */
    public void refreshFoldCandidates(
            byte[] recordKey, StoredRecord record, int regionCount, long clusterMillis) {
        if (CounterFolding.isDue(record.siblings(), record.replicaCount() * regionCount)) {
            putFoldCandidates(
                    recordKey,
                    parameters.commit(),
                    record.siblings().context(),
                    CounterFolding.listCandidates(
                            record.siblings(), record.actor(), clusterMillis));
        } else {
            changes.remove(ShardTable.FOLDS, recordKey);
        }
    }

    private void putFoldCandidates(
            byte[] recordKey,
            long commit,
            CausalContext context,
            List<CounterSubtotalVersion> totals) {
        changes.put(ShardTable.FOLDS, recordKey, foldRow(commit, context, totals));
    }

    public static byte[] foldRow(
            long commit, CausalContext context, List<CounterSubtotalVersion> totals) {
        Output out = new Output();
        out.u64(commit);
        CounterSubtotalVersion.encode(out, totals);
        VersionCodec.encode(out, context);
        return out.toBytes();
    }

    /** Called when the record was removed, or has nothing left to purge or prune. */
    public void removeFromPurgeIndex(byte[] recordKey) {
        changes.remove(ShardTable.TOMBSTONES, recordKey);
    }
}

package coterie.storage.core.trees;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.binary.MalformedException;
import coterie.storage.codec.KeyCodec;
import coterie.storage.codec.RecordCodec;
import coterie.storage.codec.TreeCodec;
import coterie.storage.core.memtable.LogEntry;
import coterie.storage.core.memtable.RecordPatch;
import coterie.storage.core.memtable.WriteBatch.RecordSummary;
import coterie.storage.core.tables.ReadView;
import coterie.storage.core.tables.ShardState;
import coterie.storage.core.tables.Tables;
import coterie.storage.core.tables.TreeCheckpoint;
import coterie.storage.core.tables.TreeCheckpoint.CommitMarker;
import coterie.storage.core.tables.TreeCheckpoint.Trees;
import coterie.storage.core.tables.TreeUpdater;
import coterie.storage.log.LogTail;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.RegisterDigester;
import coterie.storage.row.RegisterRow;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.RegisterRowReader;
import coterie.storage.table.RowKeys;
import coterie.storage.version.PackedEntries;
import coterie.storage.version.Siblings;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.AbstractMap.SimpleEntry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Restores a shard's Merkle trees when it opens: from a clean shutdown, or from the last {@link
 * TreeCheckpoint} and the commit log. The work grows with the log, and not with the store.
 */
public final class TreeRecovery {

    private final Tables tables;
    private final Partitioner partitioner;
    private final RegisterDigester digester;
    private final System.Logger log;
    private @Nullable Trees trees;

    public TreeRecovery(
            Tables tables, Partitioner partitioner, RegisterDigester digester, System.Logger log) {
        this.tables = tables;
        this.partitioner = partitioner;
        this.digester = digester;
        this.log = log;
    }

    /** Returns the recovered trees. Trees that could not be restored are marked as untrusted. */
    public Trees trees() {
        boolean hasRegisters = hasRegisters();
        return new Trees(
                orNew(trees == null ? null : trees.records(), tables.usage().records() == 0),
                orNew(trees == null ? null : trees.registers(), !hasRegisters),
                hasRegisters);
    }

    private TreeUpdater orNew(@Nullable TreeUpdater restored, boolean isTableEmpty) {
        return restored == null || isTableEmpty
                ? new TreeUpdater(partitioner, isTableEmpty)
                : restored;
    }

    private boolean hasRegisters() {
        boolean[] isFound = {false};
        try (ReadView view = tables.writerView().open()) {
            view.walk(
                    ShardTable.REGISTERS,
                    new byte[1],
                    (key, _) -> {
                        isFound[0] = key.remaining() > Short.BYTES; // not a partition's row
                        return !isFound[0];
                    });
        }
        return isFound[0];
    }

    public void recoverAfterShutdown(ShardState storedState) {
        CommitMarker marker = new CommitMarker(storedState.runId(), storedState.commitNumber());
        trees = load(tables.readTrees(), marker, commit -> commit == marker.commit()).trees();
    }

    /** To be called before any entry of the log is replayed into the tables. */
    public void recoverAfterCrash(ShardState storedState, LogTail tail) throws IOException {
        SortedMap<byte[], ByteBuffer> rows = tables.readTrees();
        CommitMarker marker = CommitMarker.read(rows);
        if (marker == null || marker.runId() != storedState.runId() || tail.hasGap()) {
            return;
        }
        Saved saved = load(rows, marker, commit -> commit <= marker.commit());
        if (saved.commit()
                < Math.max(storedState.commitNumber(), tables.readPartialFlushCommit())) {
            return;
        }
        ShardState lastState;
        try {
            lastState = applyLogEntries(saved, storedState, tail);
        } catch (MalformedException _) {
            return; // CommitLogReplay reports the corruption
        }
        if (lastState.commitNumber() > saved.commit()) {
            save(TreeCheckpoint.full(saved.trees(), partitioner, lastState, digester));
        }
        trees = lastState.commitNumber() >= saved.commit() ? saved.trees() : null;
    }

    private record Saved(Trees trees, long commit) {}

    private Saved load(
            SortedMap<byte[], ByteBuffer> rows, CommitMarker marker, LongPredicate isCurrent) {
        TreeUpdater records = load(rows, isCurrent);
        long commit = restoreChanges(records, rows, marker);
        SortedMap<byte[], ByteBuffer> registerRows = TreeCheckpoint.registerRows(rows, digester);
        TreeUpdater registers = load(registerRows, isCurrent);
        if (restoreChanges(registers, registerRows, marker) != commit) {
            registers = new TreeUpdater(partitioner, false);
        }
        return new Saved(new Trees(records, registers, !registerRows.isEmpty()), commit);
    }

    /** Discards the trees, because the replay found that the log is incomplete. */
    public void discard() {
        trees = null;
    }

    private TreeUpdater load(SortedMap<byte[], ByteBuffer> rows, LongPredicate isCurrent) {
        TreeUpdater loaded = new TreeUpdater(partitioner, false);
        for (PartitionId partition : partitioner.all()) {
            ByteBuffer row = TreeCheckpoint.joinChunks(rows, RowKeys.partition(partition));
            if (!row.hasRemaining()) {
                continue;
            }
            try {
                TreeCodec.TreesAtCommit saved = TreeCodec.decode(row);
                if (!isCurrent.test(saved.commit()) || !loaded.restore(partition, saved.image())) {
                    throw new MalformedException(
                            "the saved trees have the wrong commit number or leaf count");
                }
            } catch (MalformedException e) {
                log.log(System.Logger.Level.WARNING, "the saved Merkle trees cannot be used", e);
            }
        }
        return loaded;
    }

    /**
     * Applies the changes that were saved since a full checkpoint, and returns the commit reached.
     */
    private long restoreChanges(
            TreeUpdater loaded, SortedMap<byte[], ByteBuffer> rows, CommitMarker base) {
        long commit = base.commit();
        try {
            TreeCheckpoint.SavedChanges next = TreeCheckpoint.readChanges(rows, 0);
            // Stop at changes that build on another full checkpoint. They are left over if an older
            // release, which saves only full checkpoints, has run since.
            while (next != null && next.base().equals(base) && loaded.restore(next.changes())) {
                commit = next.commit();
                next = TreeCheckpoint.readChanges(rows, next.number() + 1);
            }
        } catch (MalformedException e) {
            log.log(System.Logger.Level.WARNING, "the saved Merkle trees cannot be used", e);
        }
        return commit;
    }

    /** Applies the entries after the checkpoint, and returns the state after the last entry. */
    private ShardState applyLogEntries(Saved saved, ShardState storedState, LogTail tail)
            throws IOException, MalformedException {
        ShardState lastState = storedState;
        try (ReadView view = tables.writerView().open()) {
            LoggedRecords records = new LoggedRecords(saved.trees(), view);
            for (long number : tail.entryNumbers()) {
                if (number > saved.commit() && !records.isAfterCheckpoint) {
                    records.digestPatchedMaps();
                    records.isAfterCheckpoint = true;
                }
                lastState = records.read(tail.read(number));
            }
            records.digestPatchedMaps();
        }
        return lastState;
    }

    /** Follows the rows through the log, and updates the trees once it is past the checkpoint. */
    private final class LoggedRecords {
        private final Trees restored;
        private final ReadView view;
        private final Map<Key, RecordSummary> latestByKey = new HashMap<>();
        private final Map<Key, RecordSummary> latestRegisters = new HashMap<>();
        private final Map<Key, Siblings> patchBases = new HashMap<>();

        /**
         * The latest version of each map that the log has patched. Digesting a map costs more than
         * patching it, so these are digested once, and not after each patch.
         */
        private final Map<Key, StoredRecord> patchedMaps = new LinkedHashMap<>();

        private boolean isAfterCheckpoint;

        LoggedRecords(Trees restored, ReadView view) {
            this.restored = restored;
            this.view = view;
        }

        ShardState read(ByteBuffer entry) throws MalformedException {
            List<Map.Entry<byte[], @Nullable ByteBuffer>> rows = new ArrayList<>();
            ShardState state =
                    LogEntry.decode(
                            entry,
                            (_, delta) -> delta.partialSiblings(), // digests do not cover values
                            this::applyPatch,
                            (table, key, value) -> {
                                if (table == ShardTable.RECORDS) {
                                    rows.add(new SimpleEntry<>(key, value));
                                } else if (table == ShardTable.REGISTERS
                                        && key.length > Short.BYTES) {
                                    digestRegister(ReadView.keyOf(key), value);
                                }
                            });
            for (Map.Entry<byte[], @Nullable ByteBuffer> row : rows) {
                Key key = ReadView.keyOf(row.getKey());
                ByteBuffer value = row.getValue();
                RecordLookup record =
                        value == null
                                ? RecordLookup.Missing.MISSING
                                : new RecordLookup.Found(RecordCodec.decode(value));
                patchedMaps.remove(key);
                if (record.siblings().values().size() >= PackedEntries.MIN_ENTRIES) {
                    patchBases.put(key, record.siblings());
                }
                digest(key, record);
            }
            return state;
        }

        private void digestRegister(Key key, @Nullable ByteBuffer value) {
            RecordSummary after = summaryOf(key, RegisterRowReader.decode(view, value));
            RecordSummary before = latestRegisters.put(key, after);
            if (isAfterCheckpoint) {
                if (before == null) {
                    before = summaryOf(key, RegisterRowReader.get(view, partitioner.of(key), key));
                }
                restored.registers()
                        .replaceContribution(
                                key,
                                before.contribution(),
                                before.isCorrupt(),
                                after.contribution());
            }
        }

        private RecordSummary summaryOf(Key key, RegisterRow row) {
            return new RecordSummary(
                    digester.contributionOf(key, row), row instanceof RegisterRow.Corrupt);
        }

        private void applyPatch(byte[] recordKey, ByteBuffer patch) throws MalformedException {
            Key key = ReadView.keyOf(recordKey);
            StoredRecord patched =
                    RecordPatch.apply(patch, patchBases.getOrDefault(key, Siblings.NONE));
            if (patched == null) {
                throw new MalformedException("a patch does not match the previous record");
            }
            patchBases.put(key, patched.siblings());
            patchedMaps.put(key, patched);
        }

        void digestPatchedMaps() {
            patchedMaps.forEach((key, record) -> digest(key, new RecordLookup.Found(record)));
            patchedMaps.clear();
        }

        private void digest(Key key, RecordLookup record) {
            RecordSummary after = RecordSummary.of(key, record);
            RecordSummary before = latestByKey.put(key, after);
            if (isAfterCheckpoint) {
                if (before == null) {
                    before =
                            RecordSummary.of(
                                    key, view.record(KeyCodec.recordKey(partitioner.of(key), key)));
                }
                restored.records()
                        .replaceContribution(
                                key,
                                before.contribution(),
                                before.isCorrupt(),
                                after.contribution());
            }
        }
    }

    /**
     * Saves the recovered trees before the replay changes the tables. If another crash interrupted
     * the replay, the previous checkpoint would be older than the tables, and all trees would have
     * to be recomputed.
     */
    private void save(TreeCheckpoint checkpoint) {
        try {
            tables.commitTrees(checkpoint);
        } catch (IOException e) {
            log.log(System.Logger.Level.WARNING, "the Merkle trees could not be saved", e);
        }
    }
}

package coterie.storage.core;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.RecordLookup;
import coterie.storage.ShardTable;
import coterie.storage.StoredRecord;
import coterie.storage.binary.MalformedException;
import coterie.storage.codec.KeyCodec;
import coterie.storage.codec.RecordCodec;
import coterie.storage.codec.TreeCodec;
import coterie.storage.core.TreeCheckpoint.CommitMarker;
import coterie.storage.core.WriteBatch.RecordSummary;
import coterie.storage.log.LogTail;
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
final class TreeRecovery {

    private final Tables tables;
    private final Partitioner partitioner;
    private final System.Logger log;
    private @Nullable TreeUpdater trees;

    TreeRecovery(Tables tables, Partitioner partitioner, System.Logger log) {
        this.tables = tables;
        this.partitioner = partitioner;
        this.log = log;
    }

    /** Returns the recovered trees. Trees that could not be restored are marked as untrusted. */
    TreeUpdater trees() {
        boolean isEmpty = tables.usage().records() == 0;
        return trees == null || isEmpty ? new TreeUpdater(partitioner, isEmpty) : trees;
    }

    void recoverAfterShutdown(ShardState storedState) {
        SortedMap<byte[], ByteBuffer> rows = tables.readTrees();
        trees = load(rows, commit -> commit == storedState.commitNumber());
        long _ =
                restoreChanges(
                        trees,
                        rows,
                        new CommitMarker(storedState.runId(), storedState.commitNumber()));
    }

    /** To be called before any entry of the log is replayed into the tables. */
    void recoverAfterCrash(ShardState storedState, LogTail tail) throws IOException {
        SortedMap<byte[], ByteBuffer> rows = tables.readTrees();
        CommitMarker marker = CommitMarker.decode(rows.get(TreeCheckpoint.MARKER_KEY));
        if (marker == null || marker.runId() != storedState.runId() || tail.hasGap()) {

            return;
        }
        TreeUpdater loaded = load(rows, commit -> commit <= marker.commit());
        long savedCommit = restoreChanges(loaded, rows, marker);
        if (savedCommit < Math.max(storedState.commitNumber(), tables.readPartialFlushCommit())) {
            return;
        }
        ShardState lastState;
        try {
            lastState = applyLogEntries(loaded, savedCommit, storedState, tail);
        } catch (MalformedException _) {
            return; // CommitLogReplay reports the corruption
        }
        if (lastState.commitNumber() > savedCommit) {
            save(TreeCheckpoint.full(loaded, partitioner, lastState));
        }
        trees = lastState.commitNumber() >= savedCommit ? loaded : null;
    }

    /** Discards the trees, because the replay found that the log is incomplete. */
    void discard() {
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
            TreeCheckpoint next = TreeCheckpoint.readChanges(rows, 0);
            // The base differs if an older release has saved the trees since.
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
    private ShardState applyLogEntries(
            TreeUpdater treeUpdater, long checkpointCommit, ShardState storedState, LogTail tail)
            throws IOException, MalformedException {
        ShardState lastState = storedState;
        try (ReadView view = tables.writerView().open()) {
            LoggedRecords records = new LoggedRecords(treeUpdater, view);
            for (long number : tail.entryNumbers()) {
                if (number > checkpointCommit && !records.isAfterCheckpoint) {
                    records.digestPatchedMaps();
                    records.isAfterCheckpoint = true;
                }
                lastState = records.read(tail.read(number));
            }
            records.digestPatchedMaps();
        }
        return lastState;
    }

    /**
     * Follows the records through the log, and updates the trees once it is past the checkpoint.
     */
    private final class LoggedRecords {
        private final TreeUpdater treeUpdater;
        private final ReadView view;
        private final Map<Key, RecordSummary> latestByKey = new HashMap<>();
        private final Map<Key, Siblings> patchBases = new HashMap<>();

        /** A digest costs more than a patch, so only a map's last version is digested. */
        private final Map<Key, StoredRecord> patchedMaps = new LinkedHashMap<>();

        private boolean isAfterCheckpoint;

        LoggedRecords(TreeUpdater treeUpdater, ReadView view) {
            this.treeUpdater = treeUpdater;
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
                treeUpdater.replaceContribution(
                        key, before.contribution(), before.isCorrupt(), after.contribution());
            }
        }
    }

    /** Keeps the trees valid if the replay is cut short by another crash. */
    private void save(TreeCheckpoint checkpoint) {
        try {
            tables.commitTrees(checkpoint);
        } catch (IOException e) {
            log.log(System.Logger.Level.WARNING, "the Merkle trees could not be saved", e);
        }
    }
}

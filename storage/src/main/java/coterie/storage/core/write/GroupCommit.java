package coterie.storage.core.write;

import coterie.ring.Key;
import coterie.storage.ChangeListener;
import coterie.storage.binary.MalformedException;
import coterie.storage.core.memtable.LayeredRows;
import coterie.storage.core.memtable.LogEntry;
import coterie.storage.core.memtable.ShardSnapshot;
import coterie.storage.core.memtable.WriteBatch;
import coterie.storage.core.memtable.WriteBuffers;
import coterie.storage.core.runtime.EngineRuntime;
import coterie.storage.core.tables.ReadView;
import coterie.storage.core.tables.ShardState;
import coterie.storage.core.tables.Tables;
import coterie.storage.core.trees.ShardTrees;
import coterie.storage.log.CommitLog;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.RowChanges;
import coterie.storage.table.SideTableSummary;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Makes a group of applied updates durable with one commit log entry and one sync. It then
 * publishes the group to readers, the Merkle trees and the {@link SideTableSummary} together. Only
 * the writer uses it.
 */
public final class GroupCommit {

    private final Tables tables;
    private final CommitLog log;
    private final WriteBuffers buffers;
    private final Flusher flusher;
    private final DiskSpaceGuard diskSpace;
    private final DotSequence dotSequence;
    private final ShardTrees trees;
    private final EngineRuntime runtime;

    private volatile SideTableSummary sideTableSummary;
    private volatile @Nullable ChangeListener listener;
    private @Nullable PreparedEntry preparedEntry;

    public GroupCommit(
            Tables tables,
            CommitLog log,
            WriteBuffers buffers,
            Flusher flusher,
            DiskSpaceGuard diskSpace,
            DotSequence dotSequence,
            ShardTrees trees,
            EngineRuntime runtime) {
        this.tables = tables;
        this.log = log;
        this.buffers = buffers;
        this.flusher = flusher;
        this.diskSpace = diskSpace;
        this.dotSequence = dotSequence;
        this.trees = trees;
        this.runtime = runtime;
        try (ReadView view = tables.writerView().open()) {
            sideTableSummary = SideTableSummary.load(view);
        }
    }

    /** An entry of the log that is ready to be written. */
    private record PreparedEntry(ShardState state, ByteBuffer entry) {}

    /**
     * Encodes all applied but unsynced updates as one entry, and reserves space for it in the log.
     */
    void prepareEntry() throws IOException {
        PreparedEntry prepared = encode();
        if (!diskSpace.canSpare(log.growthBytes()) && flusher.flushAll(dotSequence.state())) {
            // The flush has freed segments for the entry to reuse. Encode it again, because its
            // deltas must not build on flushed entries.
            prepared = encode();
        }
        try {
            log.reserveSpace();
        } catch (IOException e) {
            // The log cannot grow, so flush it to the tables and reuse its space.
            if (!flusher.flushAll(dotSequence.state())) {
                throw e;
            }
            log.freeDiskSpace();
            // Encode the entry again. Its deltas may build on entries that the flush has just
            // released, and that a replay would no longer read.
            prepared = encode();
            log.reserveSpace();
        }
        preparedEntry = prepared;
    }

    private PreparedEntry encode() {
        WriteBatch group = buffers.unsyncedBatch();
        ShardState state = dotSequence.nextState(false, group.sideTableChanges());
        return new PreparedEntry(
                state, LogEntry.encode(log.beginEntry(), group, state, buffers::hasActiveRecord));
    }

    /**
     * Writes and syncs the prepared entry. After a failure, the entry must be treated as not
     * durable, and may be prepared and synced again.
     *
     * @return the number of bytes appended to the log
     */
    long sync() throws IOException {
        PreparedEntry prepared = preparedEntry;
        if (prepared == null) {
            throw new IllegalStateException("no log entry has been prepared");
        }
        preparedEntry = null;
        WriteBatch group = buffers.unsyncedBatch();
        for (WriteBatch.Entry entry : group.entries()) {
            StoredRecord record = entry.record();
            if (record != null
                    && record.replicaCount() == 1
                    && !record.siblings().context().isEmpty()) {
                log.setHasSingleCopyRecords(true);
            }
        }
        long bytes = log.append(prepared.state().commitNumber());
        RowChanges changes = group.sideTableChanges();
        dotSequence.onCommitted(prepared.state());
        buffers.onSynced(prepared.entry(), () -> updateSummary(changes));
        trees.onGroupSynced(group);
        if (changes != null) {
            changes.durabilityCallbacks().forEach(runtime::post);
        }
        ChangeListener currentListener = listener;
        if (currentListener != null) {
            notifyChanges(group, currentListener);
        }
        return bytes;
    }

    /**
     * No change is missed: it is either visible to a read after this call, or reported to the
     * listener.
     */
    public void setChangeListener(@Nullable ChangeListener newListener) {
        listener = newListener;
    }

    private void notifyChanges(WriteBatch group, ChangeListener changeListener) {
        List<Key> recordKeys = group.entries().stream().map(WriteBatch.Entry::key).toList();
        List<Key> registerKeys = new ArrayList<>();
        for (byte[] row : group.rows(ShardTable.REGISTERS).keySet()) {
            try {
                if (row.length > Short.BYTES) {
                    registerKeys.add(ReadView.keyOf(row));
                }
            } catch (MalformedException e) {
                throw new IllegalStateException(e);
            }
        }
        runtime.post(() -> {
            recordKeys.forEach(key -> changeListener.onChange(key, false));
            registerKeys.forEach(key -> changeListener.onChange(key, true));
        });
    }

    private void updateSummary(@Nullable RowChanges changes) {
        if (changes != null) {
            try (ReadView view = tables.writerView().open()) {
                sideTableSummary =
                        sideTableSummary.afterCommit(
                                changes, new LayeredRows(buffers.syncedOverlays(), view));
            }
        }
    }

    /** Returns the shard as of the last synced group. */
    ShardSnapshot snapshot() {
        return new ShardSnapshot(tables, buffers.snapshot(), dotSequence.state());
    }

    void commitCleanShutdown() throws IOException {
        ShardState state = dotSequence.nextState(true, null);
        trees.commitAtShutdown(state);
        log.resetMark(state.commitNumber(), log.hasSingleCopyRecords());
    }

    /** See {@link CommitLog#freeDiskSpace}. */
    boolean shrinkLog() throws IOException {
        return log.freeDiskSpace();
    }

    /** Returns the summary of the synced hints, pending repairs and expiries. Thread-safe. */
    public SideTableSummary sideTableSummary() {
        return sideTableSummary;
    }
}

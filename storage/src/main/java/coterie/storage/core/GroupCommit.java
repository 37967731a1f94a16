package coterie.storage.core;

import coterie.ring.Key;
import coterie.storage.ChangeListener;
import coterie.storage.binary.MalformedException;
import coterie.storage.log.CommitLog;
import coterie.storage.table.RowChanges;
import coterie.storage.table.ShardTable;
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
final class GroupCommit {

    private final Tables tables;
    private final CommitLog log;
    private final WriteBuffers buffers;
    private final Flusher flusher;
    private final DotSequence dotSequence;
    private final ShardTrees trees;
    private final EngineRuntime runtime;

    private volatile SideTableSummary sideTableSummary;
    private volatile @Nullable ChangeListener listener;
    private volatile boolean logsDeltas;
    private @Nullable PreparedEntry preparedEntry;

    GroupCommit(
            Tables tables,
            CommitLog log,
            WriteBuffers buffers,
            Flusher flusher,
            DotSequence dotSequence,
            ShardTrees trees,
            EngineRuntime runtime) {
        this.tables = tables;
        this.log = log;
        this.buffers = buffers;
        this.flusher = flusher;
        this.dotSequence = dotSequence;
        this.trees = trees;
        this.runtime = runtime;
        try (ReadView view = tables.writerView().open()) {
            sideTableSummary = SideTableSummary.load(view);
        }
    }

    /** An entry of the log that is ready to be written. */
    private record PreparedEntry(ShardState state, ByteBuffer entry) {}

    /** Drafts an entry of all that is applied and not yet synced, and finds a place for it. */
    void prepareEntry() throws IOException {
        PreparedEntry prepared = encode();
        try {
            log.reserveSpace();
        } catch (IOException e) {
            // The disk has no room for a longer log, so the tables take over what is in it.
            if (!flusher.flushAll(dotSequence.state())) {
                throw e;
            }
            log.freeDiskSpace();
            prepared = encode(); // a delta must not refer to what has left the log
            log.reserveSpace();
        }
        preparedEntry = prepared;
    }

    private PreparedEntry encode() {
        WriteBatch group = buffers.unsyncedBatch();
        ShardState state = dotSequence.nextState(false, group.sideTableChanges());
        return new PreparedEntry(
                state,
                LogEntry.encode(
                        log.beginEntry(),
                        group,
                        state,
                        key -> logsDeltas && buffers.hasActiveRecord(key)));
    }

    /** See {@link Engine#enableDeltaLogging}. */
    void enableDeltaLogging() {
        logsDeltas = true;
    }

    /**
     * Writes and syncs what is drafted. If that fails, nothing is durable, as far as anyone can
     * tell; it may be drafted and tried again.
     *
     * @return how many bytes of the log it took
     */
    long sync() throws IOException {
        PreparedEntry prepared = preparedEntry;
        if (prepared == null) {
            throw new IllegalStateException("nothing is drafted");
        }
        preparedEntry = null;
        long bytes = log.append(prepared.state().commitNumber());
        WriteBatch group = buffers.unsyncedBatch();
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

    /** Whoever reads after setting the listener either finds a change or is told of it. */
    void setChangeListener(@Nullable ChangeListener newListener) {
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

    /** The last commit of a clean shutdown. */
    void commitCleanShutdown() throws IOException {
        trees.commitAtShutdown(dotSequence.nextState(true, null));
    }

    /** See {@link CommitLog#freeDiskSpace}. */
    boolean shrinkLog() throws IOException {
        return log.freeDiskSpace();
    }

    /** The side tables summed up, as far as they are synced. From any thread. */
    SideTableSummary sideTableSummary() {
        return sideTableSummary;
    }
}

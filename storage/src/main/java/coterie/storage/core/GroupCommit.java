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
    private final WriteBuffers layers;
    private final Flusher drain;
    private final DotSequence dots;
    private final ShardTrees trees;
    private final EngineRuntime host;

    private volatile SideTableSummary ledger;
    private volatile @Nullable ChangeListener listener;
    private volatile boolean logsDeltas;
    private @Nullable Draft draft;

    GroupCommit(
            Tables tables,
            CommitLog log,
            WriteBuffers layers,
            Flusher drain,
            DotSequence dots,
            ShardTrees trees,
            EngineRuntime host) {
        this.tables = tables;
        this.log = log;
        this.layers = layers;
        this.drain = drain;
        this.dots = dots;
        this.trees = trees;
        this.host = host;
        try (ReadView view = tables.writing().renew()) {
            ledger = SideTableSummary.load(view);
        }
    }

    /** An entry of the log that is ready to be written. */
    private record Draft(ShardState state, ByteBuffer entry) {}

    /** Drafts an entry of all that is applied and not yet synced, and finds a place for it. */
    void draft() throws IOException {
        Draft drafted = encode();
        try {
            log.place();
        } catch (IOException e) {
            // The disk has no room for a longer log, so the tables take over what is in it.
            if (!drain.all(dots.state())) {
                throw e;
            }
            log.shrink();
            drafted = encode(); // a delta must not refer to what has left the log
            log.place();
        }
        draft = drafted;
    }

    private Draft encode() {
        WriteBatch group = layers.unsynced();
        ShardState state = dots.next(false, group.changes());
        return new Draft(
                state,
                LogEntry.encode(
                        log.draft(), group, state, key -> logsDeltas && layers.isActive(key)));
    }

    /** See {@link Engine#logDeltas}. */
    void logDeltas() {
        logsDeltas = true;
    }

    /**
     * Writes and syncs what is drafted. If that fails, nothing is durable, as far as anyone can
     * tell; it may be drafted and tried again.
     *
     * @return how many bytes of the log it took
     */
    long sync() throws IOException {
        Draft writing = draft;
        if (writing == null) {
            throw new IllegalStateException("nothing is drafted");
        }
        draft = null;
        long bytes = log.append(writing.state().commits());
        WriteBatch group = layers.unsynced();
        RowChanges changes = group.changes();
        dots.committed(writing.state());
        layers.seal(writing.entry(), () -> sum(changes));
        trees.committed(group);
        if (changes != null) {
            changes.durable().forEach(host::post);
        }
        ChangeListener present = listener;
        if (present != null) {
            announce(group, present);
        }
        return bytes;
    }

    /** Whoever reads after setting the listener either finds a change or is told of it. */
    void listen(@Nullable ChangeListener next) {
        listener = next;
    }

    private void announce(WriteBatch group, ChangeListener to) {
        List<Key> records = group.entries().stream().map(WriteBatch.Entry::key).toList();
        List<Key> cells = new ArrayList<>();
        for (byte[] row : group.rows(ShardTable.CELLS).keySet()) {
            try {
                if (row.length > Short.BYTES) {
                    cells.add(ReadView.keyOf(row));
                }
            } catch (MalformedException impossible) {
                throw new IllegalStateException(impossible);
            }
        }
        host.post(() -> {
            records.forEach(key -> to.changed(key, false));
            cells.forEach(key -> to.changed(key, true));
        });
    }

    private void sum(@Nullable RowChanges changes) {
        if (changes != null) {
            try (ReadView beneath = tables.writing().renew()) {
                ledger = ledger.after(changes, new LayeredRows(layers.synced(), beneath));
            }
        }
    }

    /** The last commit of a clean shutdown. */
    void end() throws IOException {
        trees.end(dots.next(true, null));
    }

    /** See {@link CommitLog#shrink}. */
    boolean shrinkLog() throws IOException {
        return log.shrink();
    }

    /** The side tables summed up, as far as they are synced. From any thread. */
    SideTableSummary ledger() {
        return ledger;
    }
}

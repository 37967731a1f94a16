package coterie.storage.core;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.Cell;
import coterie.storage.HintCount;
import coterie.storage.RecordLookup;
import coterie.storage.codec.KeyCodec;
import coterie.storage.table.CellRows;
import coterie.storage.table.SideReader;
import coterie.storage.version.DivergedException;
import java.io.UncheckedIOException;
import java.util.Collections;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Performs point reads on the caller's thread. A read returns null if the shard is closed or its
 * disk is unreadable.
 */
final class InlineReader {

    private final Tables tables;
    private final WriteBuffers layers;
    private final Partitioner partitioner;
    private final GroupCommit groups;
    private final Applier applier;
    private final System.Logger log;
    private final LongAdder reads = new LongAdder();

    InlineReader(
            Tables tables,
            WriteBuffers layers,
            Partitioner partitioner,
            GroupCommit groups,
            Applier applier,
            System.Logger log) {
        this.tables = tables;
        this.layers = layers;
        this.partitioner = partitioner;
        this.groups = groups;
        this.applier = applier;
        this.log = log;
    }

    @Nullable RecordLookup read(Key key) {
        reads.increment();
        return own(key, layers.visible());
    }

    private @Nullable RecordLookup own(Key key, OverlayStack above) {
        byte[] recordKey = KeyCodec.recordKey(partitioner.of(key), key);
        RecordLookup applied = above.get(recordKey);
        if (applied != null) {
            return applied;
        }
        return inView(view -> view.record(recordKey));
    }

    private <T> @Nullable T inView(Function<ReadView, T> read) {
        try (ReadView view = tables.inline().renew()) {
            return read.apply(view);
        } catch (ClosedStoreException e) {
            return null;
        } catch (UncheckedIOException e) {
            log.log(System.Logger.Level.ERROR, "a read failed and gets no response", e);
            return null;
        }
    }

    /** The record with all hints under its key; as cheap as a read where the shard has none. */
    @Nullable RecordLookup readWithHints(Key key) {
        reads.increment();
        return layers.together(() -> {
            OverlayStack above = layers.visible();
            SortedSet<NodeId> targets = targets(above);
            return targets.isEmpty() ? own(key, above) : ownWithHints(key, above, targets);
        });
    }

    /** Whoever may have hints; the ledger tells of those that are synced. */
    private SortedSet<NodeId> targets(OverlayStack above) {
        SortedSet<NodeId> targets = Collections.emptySortedSet();
        SortedMap<NodeId, HintCount> hints = groups.ledger().hints();
        if (!hints.isEmpty()) {
            targets = new TreeSet<>(hints.keySet());
        }
        for (Overlay layer : above.layers()) {
            if (!layer.uncountedTargets().isEmpty()) {
                targets = new TreeSet<>(targets);
                targets.addAll(layer.uncountedTargets());
            }
        }
        return targets;
    }

    private @Nullable RecordLookup ownWithHints(
            Key key, OverlayStack above, SortedSet<NodeId> targets) {
        byte[] recordKey = KeyCodec.recordKey(partitioner.of(key), key);
        return inView(view -> {
            RecordLookup applied = above.get(recordKey);
            RecordLookup own = applied != null ? applied : view.record(recordKey);
            return withHints(own, key, new LayeredRows(above, view), targets);
        });
    }

    /** A key's cell and its partition's cell, read atomically. */
    record CellsOfKey(Cell ofPartition, Cell ofKey) {}

    /** The cells that a key is about, as far as they are synced. */
    @Nullable CellsOfKey readCells(Key key) {
        reads.increment();
        PartitionId partition = partitioner.of(key);
        return layers.together(() -> {
            OverlayStack above = layers.synced();
            return inView(view -> {
                LayeredRows rows = new LayeredRows(above, view);
                return new CellsOfKey(
                        CellRows.own(rows, partition), CellRows.get(rows, partition, key));
            });
        });
    }

    private RecordLookup withHints(
            RecordLookup own, Key key, LayeredRows rows, SortedSet<NodeId> targets) {
        try {
            return SideReader.withHints(own, key, rows, targets);
        } catch (DivergedException e) {
            applier.diverged().increment();
            log.log(System.Logger.Level.ERROR, "a hint conflicts with " + key, e);
            return SideReader.unverified(own);
        }
    }

    /** How many were asked for. */
    long reads() {
        return reads.sum();
    }
}

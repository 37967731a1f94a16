package coterie.storage.core;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.HintBacklog;
import coterie.storage.codec.KeyCodec;
import coterie.storage.core.memtable.LayeredRows;
import coterie.storage.core.memtable.Overlay;
import coterie.storage.core.memtable.OverlayStack;
import coterie.storage.core.memtable.WriteBuffers;
import coterie.storage.core.tables.ClosedStoreException;
import coterie.storage.core.tables.CorruptShardException;
import coterie.storage.core.tables.ReadView;
import coterie.storage.core.tables.RecordDecoder;
import coterie.storage.core.tables.Tables;
import coterie.storage.core.write.Applier;
import coterie.storage.core.write.GroupCommit;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.RegisterRow;
import coterie.storage.table.RegisterRowReader;
import coterie.storage.table.SideTableReader;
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
final class PointReader {

    private final Tables tables;
    private final RecordDecoder decoder;
    private final WriteBuffers buffers;
    private final Partitioner partitioner;
    private final GroupCommit groupCommit;
    private final Applier applier;
    private final System.Logger log;
    private final LongAdder reads = new LongAdder();

    PointReader(
            Tables tables,
            WriteBuffers buffers,
            Partitioner partitioner,
            GroupCommit groupCommit,
            Applier applier,
            System.Logger log) {
        this.tables = tables;
        this.decoder = tables.decodedMaps()::decodeForRead;
        this.buffers = buffers;
        this.partitioner = partitioner;
        this.groupCommit = groupCommit;
        this.applier = applier;
        this.log = log;
    }

    @Nullable RecordLookup read(Key key) {
        return readRecord(key, buffers.visibleOverlays());
    }

    private @Nullable RecordLookup readRecord(Key key, OverlayStack overlays) {
        byte[] recordKey = KeyCodec.recordKey(partitioner.of(key), key);
        RecordLookup buffered = overlays.get(recordKey, decoder);
        if (buffered != null) {
            return buffered;
        }
        return withView(view -> view.record(recordKey, decoder));
    }

    private <T> @Nullable T withView(Function<ReadView, T> read) {
        try (ReadView view = tables.pointReadView().open()) {
            return read.apply(view);
        } catch (ClosedStoreException e) {
            return null;
        } catch (CorruptShardException e) {
            tables.reportFatalCorruption(e);
            return null;
        } catch (UncheckedIOException e) {
            log.log(System.Logger.Level.ERROR, "a read failed and gets no response", e);
            return null;
        }
    }

    /**
     * Returns the key's record merged with all its hints. This costs no more than a plain read if
     * the shard has no hints.
     */
    @Nullable RecordLookup readWithHints(Key key) {
        return buffers.readAtomicallyOnEventLoop(() -> {
            OverlayStack overlays = buffers.visibleOverlays();
            SortedSet<NodeId> targets = hintTargets(overlays);
            return targets.isEmpty()
                    ? readRecord(key, overlays)
                    : readRecordAndHints(key, overlays, targets);
        });
    }

    /**
     * Returns the nodes for which this shard may have hints. The summary covers synced hints, and
     * the overlays cover unsynced ones.
     */
    private SortedSet<NodeId> hintTargets(OverlayStack overlays) {
        SortedSet<NodeId> targets = Collections.emptySortedSet();
        SortedMap<NodeId, HintBacklog> hints = groupCommit.sideTableSummary().hints();
        if (!hints.isEmpty()) {
            targets = new TreeSet<>(hints.keySet());
        }
        for (Overlay layer : overlays.layers()) {
            if (!layer.unsyncedHintTargets().isEmpty()) {
                targets = new TreeSet<>(targets);
                targets.addAll(layer.unsyncedHintTargets());
            }
        }
        return targets;
    }

    private @Nullable RecordLookup readRecordAndHints(
            Key key, OverlayStack overlays, SortedSet<NodeId> targets) {
        byte[] recordKey = KeyCodec.recordKey(partitioner.of(key), key);
        return withView(view -> {
            RecordLookup buffered = overlays.get(recordKey, decoder);
            RecordLookup localRecord =
                    buffered != null ? buffered : view.record(recordKey, decoder);
            return mergeHints(localRecord, key, new LayeredRows(overlays, view), targets);
        });
    }

    /** A key's register row and the partition-wide row, read atomically. */
    record RegisterRowPair(RegisterRow partitionRow, RegisterRow keyRow) {}

    /** Reads only synced data. */
    @Nullable RegisterRowPair readRegister(Key key) {
        PartitionId partition = partitioner.of(key);
        return buffers.readAtomicallyOnEventLoop(() -> {
            OverlayStack overlays = buffers.syncedOverlays();
            return withView(view -> {
                LayeredRows rows = new LayeredRows(overlays, view);
                return new RegisterRowPair(
                        RegisterRowReader.partitionRow(rows, partition),
                        RegisterRowReader.get(rows, partition, key));
            });
        });
    }

    private RecordLookup mergeHints(
            RecordLookup localRecord, Key key, LayeredRows rows, SortedSet<NodeId> targets) {
        try {
            return SideTableReader.withHints(localRecord, key, rows, targets);
        } catch (DivergedException e) {
            applier.divergedCount().increment();
            log.log(System.Logger.Level.ERROR, "a hint conflicts with " + key, e);
            return SideTableReader.asUnverified(localRecord);
        }
    }

    /** Counts a read once, however often it is attempted. */
    void countRead() {
        reads.increment();
    }

    /** Returns the number of reads so far. */
    long reads() {
        return reads.sum();
    }
}

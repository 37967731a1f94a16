package coterie.storage.core.write;

import coterie.ring.Key;
import coterie.ring.Partitioner;
import coterie.storage.RegisterRowUpdate;
import coterie.storage.codec.KeyCodec;
import coterie.storage.core.memtable.UpdateQueue;
import coterie.storage.core.memtable.UpdateQueue.Work;
import coterie.storage.core.tables.ReadView;
import coterie.storage.core.tables.SortedTables;
import coterie.storage.core.tables.UpcomingReads;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.ChangeIndexRows;
import coterie.storage.table.RowKeys;
import coterie.storage.update.Slot;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The rows that the writer is about to read for its updates.
 *
 * @param indexedBuckets the buckets that have a change index
 */
record UpdateReads(ReadView snapshot, Partitioner partitioner, Set<String> indexedBuckets) {

    UpcomingReads ofBatch(List<Work> batch) {
        return UpcomingReads.of(() -> batch.stream().flatMap(this::readsOf), Function.identity());
    }

    UpcomingReads ofKeys(Stream<Key> keys, boolean areStrong) {
        return UpcomingReads.of(() -> keys, key -> readOf(key, areStrong));
    }

    private Stream<Consumer<SortedTables.View>> readsOf(Work work) {
        return switch (work) {
            case UpdateQueue.QueuedCommit commit ->
                    commit.steps().stream().map(step -> readOf(step.slot()));
            case UpdateQueue.QueuedRegisterUpdate<?> queued ->
                    queued.update().keys().stream().map(key -> readOf(queued.update(), key));
            case UpdateQueue.QueuedRepairChange _, UpdateQueue.QueuedIndexStep _ -> Stream.empty();
        };
    }

    private Consumer<SortedTables.View> readOf(Slot slot) {
        return switch (slot) {
            case Slot.LocalReplica(Key key) -> readOf(key, false);
            case Slot.Hint hint -> UpcomingReads.row(ShardTable.HINTS, RowKeys.hint(hint));
        };
    }

    /**
     * Returns the prefetch for an update of a register. It includes the listing index only if the
     * update may add or remove the register, because other updates do not read that index.
     */
    private Consumer<SortedTables.View> readOf(RegisterRowUpdate<?> update, Key key) {
        byte[] row = rowOf(key);
        return readOf(key, true)
                .andThen(view -> {
                    if (update.mayRemove() || view.get(ShardTable.REGISTERS, row) == null) {
                        UpcomingReads.row(ShardTable.REGISTER_LISTING, KeyCodec.listingKeyOf(row))
                                .accept(view);
                    }
                });
    }

    private Consumer<SortedTables.View> readOf(Key key, boolean isStrong) {
        Consumer<SortedTables.View> read =
                isStrong
                        ? UpcomingReads.row(ShardTable.REGISTERS, rowOf(key))
                        : snapshot.upcomingUpdate(rowOf(key));
        return indexedBuckets.contains(key.bucket())
                ? read.andThen(
                        UpcomingReads.row(ShardTable.CHANGES, ChangeIndexRows.byKey(key, isStrong)))
                : read;
    }

    private byte[] rowOf(Key key) {
        return KeyCodec.recordKey(partitioner.of(key), key);
    }
}

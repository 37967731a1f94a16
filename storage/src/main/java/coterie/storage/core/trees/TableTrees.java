package coterie.storage.core.trees;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.core.memtable.OverlayStack;
import coterie.storage.core.memtable.WriteBuffers;
import coterie.storage.core.read.PageReader;
import coterie.storage.core.runtime.EngineRuntime;
import coterie.storage.core.tables.DigestedRow;
import coterie.storage.core.tables.ReadView;
import coterie.storage.core.tables.Tables;
import coterie.storage.core.tables.TreeUpdater;
import coterie.storage.merkle.Rehash;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.TreeShape;
import coterie.storage.merkle.TreeView;
import coterie.storage.scan.Page;
import coterie.storage.scan.Scan;
import java.util.function.ToLongFunction;

/** Queries, grows and recomputes the Merkle trees of one table. Writer thread only. */
final class TableTrees {

    private final Tables tables;
    private final DigestedTable table;
    private final TreeUpdater updater;
    private final TreeGrowth growth;
    private final SegmentIndexer indexer;
    private final ToLongFunction<WriteBuffers> rowCount;

    TableTrees(
            Tables tables,
            DigestedTable table,
            ToLongFunction<WriteBuffers> rowCount,
            Partitioner partitioner,
            TreeUpdater updater,
            int rowsPerLeaf,
            EngineRuntime runtime) {
        this.tables = tables;
        this.table = table;
        this.rowCount = rowCount;
        this.updater = updater;
        this.growth = new TreeGrowth(tables, table.rows(), rowsPerLeaf);
        this.indexer = new SegmentIndexer(tables, table, partitioner, updater.segments(), runtime);
    }

    TreeUpdater updater() {
        return updater;
    }

    SegmentIndexer indexer() {
        return indexer;
    }

    TreeView view(TreeQuery query, long commit, WriteBuffers buffers) {
        TreeView view = updater.view(query, commit);
        TreeShape shape = updater.shape(query.partition());
        return query.level() == 0
                        && !growth.targetShape(
                                        query.partition(), shape, rowCount.applyAsLong(buffers))
                                .equals(shape)
                ? view.withNeedsSplit()
                : view;
    }

    Rehash.StepResult rehash(Rehash rehash, WriteBuffers buffers) {
        TreeShape shape = updater.shape(rehash.partition());
        if (rehash.leaves().withSplits(shape.splits()).equals(shape.allLeaves())) {
            TreeShape targetShape =
                    growth.targetShape(rehash.partition(), shape, rowCount.applyAsLong(buffers));
            if (!targetShape.equals(shape)) {
                updater.reshape(rehash.partition(), targetShape);
            }
        }
        return updater.rehash(rehash, scan -> read(scan, buffers.syncedOverlays()));
    }

    boolean hasRows(PartitionId partition, WriteBuffers buffers) {
        Page<DigestedRow, Key> page =
                read(new Scan(partition, null, 1, 1), buffers.syncedOverlays());
        return !page.entries().isEmpty() || page.resumeAfter() != null;
    }

    private Page<DigestedRow, Key> read(Scan scan, OverlayStack synced) {
        try (ReadView view = tables.writerView().open()) {
            return table.reader().apply(new PageReader(synced, view), scan);
        }
    }
}

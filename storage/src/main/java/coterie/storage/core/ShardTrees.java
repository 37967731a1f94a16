package coterie.storage.core;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.Page;
import coterie.storage.Scan;
import coterie.storage.core.UpdateQueue.TreeTask;
import coterie.storage.merkle.Rehash;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.TreeShape;
import coterie.storage.merkle.TreeView;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;

/**
 * Updates, checkpoints and queries the Merkle trees of one shard. Only the writer calls it, between
 * commits, so the trees always reflect the last commit and need no lock.
 */
final class ShardTrees {

    /** The maximum number of tree requests that are served between two commits. */
    static final int MAX_TASKS_PER_ITERATION = 64;

    private final Tables tables;
    private final Partitioner partitioner;
    private final EngineRuntime runtime;
    private final TreeUpdater treeUpdater;
    private final TreeGrowth growth;

    /**
     * Whether the last checkpoint was saved. If not, the next checkpoint must include all
     * partitions.
     */
    private boolean isLastCheckpointSaved;

    ShardTrees(
            Tables tables,
            Partitioner partitioner,
            TreeUpdater treeUpdater,
            int recordsPerLeaf,
            EngineRuntime runtime) {
        this.growth = new TreeGrowth(tables, recordsPerLeaf);
        this.tables = tables;
        this.partitioner = partitioner;
        this.treeUpdater = treeUpdater;
        this.runtime = runtime;
    }

    void onGroupSynced(WriteBatch group) {
        tables.corruptionReports().drainTo(treeUpdater);
        for (WriteBatch.Entry entry : group.entries()) {
            WriteBatch.RecordSummary before = entry.before();
            treeUpdater.onRecordChanged(
                    entry.key(), before.contribution(), before.isCorrupt(), entry.record());
        }
    }

    /**
     * Serves a bounded number of queued tree requests. A rehash step is expensive, so it ends the
     * iteration.
     *
     * @param commit the number of the last commit
     */
    void runQueuedTasks(UpdateQueue queue, long commit, WriteBuffers buffers) {
        boolean shouldContinue = true;
        for (int remainingTasks = MAX_TASKS_PER_ITERATION;
                shouldContinue && remainingTasks > 0;
                remainingTasks--) {
            TreeTask task = queue.pollTreeTask();
            tables.corruptionReports().drainTo(treeUpdater);
            switch (task) {
                case null -> shouldContinue = false;
                case TreeTask.QueryTask(var query, var listener) -> {
                    TreeView view = view(query, commit, buffers);
                    runtime.post(() -> listener.accept(view));
                }
                case TreeTask.RehashTask(var rehash, var listener) -> {
                    Rehash.StepResult step = rehash(rehash, buffers);
                    runtime.post(() -> listener.accept(step));
                    shouldContinue = false;
                }
            }
        }
    }

    private TreeView view(TreeQuery query, long commit, WriteBuffers buffers) {
        TreeView view = treeUpdater.view(query, commit);
        TreeShape shape = treeUpdater.shape(query.partition());
        return query.level() == 0
                        && !growth.targetShape(query.partition(), shape, buffers.recordCount())
                                .equals(shape)
                ? view.withNeedsSplit()
                : view;
    }

    private Rehash.StepResult rehash(Rehash rehash, WriteBuffers buffers) {
        TreeShape shape = treeUpdater.shape(rehash.partition());
        if (rehash.leaves().withSplits(shape.splits()).equals(shape.allLeaves())) {
            TreeShape targetShape =
                    growth.targetShape(rehash.partition(), shape, buffers.recordCount());
            if (!targetShape.equals(shape)) {
                treeUpdater.reshape(rehash.partition(), targetShape);
            }
        }
        return treeUpdater.rehash(rehash, scan -> read(scan, buffers.syncedOverlays()));
    }

    /** Completes all queued tree requests with null, because the writer is stopping. */
    void rejectQueuedTasks(UpdateQueue queue) {
        for (TreeTask task = queue.pollTreeTask(); task != null; task = queue.pollTreeTask()) {
            Consumer<?> listener = task.listener();
            runtime.post(() -> listener.accept(null));
        }
    }

    /**
     * Returns a checkpoint of the trees that have changed since the last saved checkpoint.
     *
     * @param state the shard's state after the last commit
     */
    TreeCheckpoint checkpoint(ShardState state) {
        tables.corruptionReports().drainTo(treeUpdater);
        List<PartitionId> changed = treeUpdater.takeChangedPartitions();
        List<PartitionId> unsaved = isLastCheckpointSaved ? changed : partitioner.all();
        isLastCheckpointSaved = false;
        return TreeCheckpoint.of(treeUpdater, unsaved, state);
    }

    void onCheckpointSaved() {
        isLastCheckpointSaved = true;
    }

    /**
     * Stores the state and the trees. If that fails, for example on a full disk, stores only the
     * state.
     */
    void commitAtStartup(ShardState state) throws IOException {
        try {
            tables.replaceTrees(state, checkpoint(state)::save);
            onCheckpointSaved();
        } catch (IOException e) {
            runtime.logger()
                    .log(System.Logger.Level.WARNING, "the Merkle trees could not be saved", e);
            tables.replaceTrees(state, _ -> {});
        }
    }

    /** Like {@link #commitAtStartup}, but for the last commit of a clean shutdown. */
    void commitAtShutdown(ShardState state) throws IOException {
        isLastCheckpointSaved = false;
        try {
            tables.replaceTrees(state, checkpoint(state)::saveAtShutdown);
        } catch (IOException e) {
            runtime.logger()
                    .log(System.Logger.Level.WARNING, "the Merkle trees could not be saved", e);
            tables.replaceTrees(state, _ -> {});
        }
    }

    private Page<Scan.Entry, Key> read(Scan scan, OverlayStack synced) {
        try (ReadView view = tables.writerView().open()) {
            return new PageReader(synced, view).records(scan);
        }
    }
}

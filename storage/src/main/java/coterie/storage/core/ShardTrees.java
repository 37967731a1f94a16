package coterie.storage.core;

import coterie.ring.Key;
import coterie.ring.Partitioner;
import coterie.storage.Page;
import coterie.storage.Scan;
import coterie.storage.ScrubScan;
import coterie.storage.core.UpdateQueue.TreeTask;
import coterie.storage.merkle.Rehash;
import coterie.storage.merkle.SegmentQuery;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.TreeShape;
import coterie.storage.merkle.TreeView;
import coterie.storage.merkle.VersionDigest;
import java.io.IOException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Updates, checkpoints and queries the Merkle trees of one shard. Only the writer calls it, between
 * commits, so the trees always reflect the last commit and need no lock.
 */
final class ShardTrees {

    /** The maximum number of tree requests that are served between two commits. */
    static final int MAX_TASKS_PER_ITERATION = 64;

    /** The fixed cost of a checkpoint, as a number of leaves that take as much space. */
    private static final int CHECKPOINT_OVERHEAD = 4;

    private final Tables tables;
    private final Partitioner partitioner;
    private final EngineRuntime runtime;
    private final TreeUpdater treeUpdater;
    private final TreeGrowth growth;
    private final SegmentIndexer indexer;
    private final TreeAudit audit;

    private TreeCheckpoint.@Nullable CommitMarker lastFullCheckpoint;
    private int checkpointNumber;

    /** How many more changes may be appended before they outgrow the last full checkpoint. */
    private long changeAllowance;

    /** Whether the last checkpoint was saved. If not, the next checkpoint must be full. */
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
        this.indexer = new SegmentIndexer(tables, partitioner, treeUpdater.segments(), runtime);
        this.audit = new TreeAudit(tables, partitioner, treeUpdater);
    }

    /** Returns the time until {@link #runQueuedTasks} has work other than requests. */
    long waitNanos() {
        return indexer.waitNanos();
    }

    void onGroupSynced(WriteBatch group) {
        tables.corruptionReports().drainTo(treeUpdater);
        for (WriteBatch.Entry entry : group.entries()) {
            WriteBatch.RecordSummary before = entry.before();
            treeUpdater.onRecordChanged(
                    entry.key(), before.contribution(), before.isCorrupt(), entry.record());
            audit.onRecordChanged(entry);
        }
    }

    /**
     * Serves a bounded number of queued tree requests. A rehash step is expensive, so it ends the
     * iteration.
     *
     * @param commit the number of the last commit
     */
    void runQueuedTasks(UpdateQueue queue, long commit, WriteBuffers buffers) {
        indexer.advance(buffers);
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
                case TreeTask.SegmentTask(var query, var listener) -> {
                    SegmentQuery.Result result = treeUpdater.segments().read(query);
                    runtime.post(() -> listener.accept(result));
                }
                case TreeTask.AuditTask(var scan, var checked, var listener) -> {
                    ScrubScan.Result step = audit(scan.from(), scan.limit(checked.next()), buffers);
                    runtime.post(() -> listener.accept(step));
                    shouldContinue = false;
                }
                case TreeTask.RehashTask(var rehash, var listener) -> {
                    Rehash.StepResult step = rehash(rehash, buffers);
                    runtime.post(() -> listener.accept(step));
                    shouldContinue = false;
                }
            }
        }
    }

    /** See {@link TreeAudit#step}. */
    ScrubScan.Result audit(byte[] from, byte @Nullable [] end, WriteBuffers buffers) {
        return audit.step(from, end, buffers.syncedOverlays());
    }

    /** Whether any record has N = 1. Trees that are not trusted give the assumed result. */
    boolean hasSingleCopyRecords(boolean assumed) {
        return partitioner.all().stream()
                .anyMatch(partition -> {
                    VersionDigest all = treeUpdater.rootDigest(partition, 1);
                    return all == null
                            ? assumed
                            : !all.equals(treeUpdater.rootDigest(partition, 2));
                });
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
     * Returns the changes since the last checkpoint. Once the saved changes are as large as the
     * last full checkpoint, returns a full one, which limits disk space and recovery time.
     *
     * @param state the shard's state after the last commit
     */
    TreeCheckpoint checkpoint(ShardState state) {
        tables.corruptionReports().drainTo(treeUpdater);
        TreeCheckpoint checkpoint;
        if (isLastCheckpointSaved && lastFullCheckpoint != null && changeAllowance > 0) {
            checkpoint =
                    TreeCheckpoint.incremental(
                            lastFullCheckpoint,
                            ++checkpointNumber,
                            state.commitNumber(),
                            treeUpdater.takeChanges(false));
            changeAllowance -= CHECKPOINT_OVERHEAD + checkpoint.size();
        } else {
            checkpoint = TreeCheckpoint.full(treeUpdater, partitioner, state);
            lastFullCheckpoint = checkpoint.base();
            checkpointNumber = 0;
            changeAllowance =
                    (long) CHECKPOINT_OVERHEAD * partitioner.partitions() + checkpoint.size();
        }
        isLastCheckpointSaved = false;
        return checkpoint;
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

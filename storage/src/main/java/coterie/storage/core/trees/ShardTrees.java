package coterie.storage.core.trees;

import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.core.memtable.UpdateQueue;
import coterie.storage.core.memtable.UpdateQueue.TreeTask;
import coterie.storage.core.memtable.WriteBatch;
import coterie.storage.core.memtable.WriteBuffers;
import coterie.storage.core.runtime.EngineRuntime;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.core.tables.ShardState;
import coterie.storage.core.tables.SortedTables;
import coterie.storage.core.tables.Tables;
import coterie.storage.core.tables.TreeCheckpoint;
import coterie.storage.core.tables.TreeUpdater;
import coterie.storage.merkle.Rehash;
import coterie.storage.merkle.SegmentQuery;
import coterie.storage.merkle.TreeView;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.RegisterDigester;
import coterie.storage.scan.ScrubScan;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.RowChanges;
import java.io.IOException;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Updates, checkpoints and queries the Merkle trees of a shard's records and registers. Only the
 * writer calls it, between commits, so the trees always reflect the last commit and need no lock.
 */
public final class ShardTrees {

    /** The maximum number of tree requests that are served between two commits. */
    static final int MAX_TASKS_PER_ITERATION = 64;

    /** The fixed cost of a checkpoint, as a number of leaves that take as much space. */
    private static final int CHECKPOINT_OVERHEAD = 4;

    private final Tables tables;
    private final Partitioner partitioner;
    private final EngineRuntime runtime;
    private final TreeUpdater treeUpdater;
    private final TableTrees records;
    private final TableTrees registers;
    private final RegisterDigester digester;
    private final TreeAudit audit;

    private TreeCheckpoint.@Nullable CommitMarker lastFullCheckpoint;
    private int checkpointNumber;
    private boolean hasRegisters;

    /** How many more changes may be appended before they outgrow the last full checkpoint. */
    private long changeAllowance;

    /** Whether the last checkpoint was saved. If not, the next checkpoint must be full. */
    private boolean isLastCheckpointSaved;

    public ShardTrees(
            Tables tables,
            Partitioner partitioner,
            TreeCheckpoint.Trees recovered,
            StorageSettings settings,
            EngineRuntime runtime) {
        this.tables = tables;
        this.partitioner = partitioner;
        this.treeUpdater = recovered.records();
        this.hasRegisters = recovered.hasRegisters();
        this.digester = settings.registerDigester();
        this.runtime = runtime;
        this.records =
                new TableTrees(
                        tables,
                        DigestedTable.RECORDS,
                        WriteBuffers::recordCount,
                        partitioner,
                        treeUpdater,
                        settings.recordsPerLeaf(),
                        runtime);
        this.registers =
                new TableTrees(
                        tables,
                        DigestedTable.registers(digester),
                        _ -> tables.usage().registers(),
                        partitioner,
                        recovered.registers(),
                        settings.recordsPerLeaf(),
                        runtime);
        this.audit = new TreeAudit(tables, partitioner, treeUpdater);
    }

    /** Returns the time until {@link #runQueuedTasks} has work other than requests. */
    public long waitNanos() {
        return Math.min(records.indexer().waitNanos(), registers.indexer().waitNanos());
    }

    public void onGroupSynced(WriteBatch group) {
        tables.corruptionReports().drainTo(treeUpdater);
        for (WriteBatch.Entry entry : group.entries()) {
            WriteBatch.RecordSummary before = entry.before();
            treeUpdater.onRecordChanged(
                    entry.key(), before.contribution(), before.isCorrupt(), entry.record());
            audit.onRecordChanged(entry);
        }
        RowChanges changes = group.sideTableChanges();
        if (changes != null && !changes.registerChanges().isEmpty()) {
            changes.registerChanges().forEach(registers.updater()::apply);
            if (!hasRegisters) {
                hasRegisters = true;
                // The last full checkpoint has no trees for registers, so the next one must be full
                // instead of appending changes to it.
                lastFullCheckpoint = null;
            }
        }
    }

    /**
     * Serves a bounded number of queued tree requests. A rehash step is expensive, so it ends the
     * iteration.
     *
     * @param commit the number of the last commit
     */
    public void runQueuedTasks(UpdateQueue queue, long commit, WriteBuffers buffers) {
        records.indexer().advance(buffers);
        registers.indexer().advance(buffers);
        boolean shouldContinue = true;
        for (int remainingTasks = MAX_TASKS_PER_ITERATION;
                shouldContinue && remainingTasks > 0;
                remainingTasks--) {
            TreeTask task = queue.pollTreeTask();
            tables.corruptionReports().drainTo(treeUpdater);
            switch (task) {
                case null -> shouldContinue = false;
                case TreeTask.QueryTask(var table, var query, var listener) -> {
                    TreeView view = treesOf(table).view(query, commit, buffers);
                    runtime.post(() -> listener.accept(view));
                }
                case TreeTask.SegmentTask(var table, var query, var listener) -> {
                    SegmentQuery.Result result = treesOf(table).updater().segments().read(query);
                    runtime.post(() -> listener.accept(result));
                }
                case TreeTask.AuditTask(var scan, var checked, var listener) -> {
                    ScrubScan.Result step = audit(scan.from(), scan.limit(checked.next()), buffers);
                    runtime.post(() -> listener.accept(step));
                    shouldContinue = false;
                }
                case TreeTask.RehashTask(var table, var rehash, var listener) -> {
                    Rehash.StepResult step = treesOf(table).rehash(rehash, buffers);
                    runtime.post(() -> listener.accept(step));
                    shouldContinue = false;
                }
            }
        }
    }

    /** See {@link TreeAudit#step}. */
    public ScrubScan.Result audit(byte[] from, byte @Nullable [] end, WriteBuffers buffers) {
        return audit.step(from, end, buffers.syncedOverlays());
    }

    /**
     * Whether any record has N = 1. A partition whose trees are untrusted cannot tell, and counts
     * as {@code assumed}.
     */
    public boolean hasSingleCopyRecords(boolean assumed) {
        return hasSingleCopyRecords(_ -> assumed);
    }

    /**
     * Whether any record has N = 1, where untrusted trees count as {@code assumed} only if their
     * partition has rows. Repair never recomputes the trees of partitions that the shard does not
     * replicate, so an assumption about those would last forever.
     */
    public boolean hasSingleCopyRecords(boolean assumed, WriteBuffers buffers) {
        return hasSingleCopyRecords(partition -> assumed && records.hasRows(partition, buffers));
    }

    private boolean hasSingleCopyRecords(Predicate<PartitionId> isAssumed) {
        return partitioner.all().stream()
                .anyMatch(partition -> {
                    VersionDigest all = treeUpdater.rootDigest(partition, 1);
                    return all == null
                            ? isAssumed.test(partition)
                            : !all.equals(treeUpdater.rootDigest(partition, 2));
                });
    }

    private TableTrees treesOf(ShardTable table) {
        return table == ShardTable.REGISTERS ? registers : records;
    }

    /** Completes all queued tree requests with null, because the writer is stopping. */
    public void rejectQueuedTasks(UpdateQueue queue) {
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
    public TreeCheckpoint checkpoint(ShardState state) {
        tables.corruptionReports().drainTo(treeUpdater);
        TreeCheckpoint.Trees trees =
                new TreeCheckpoint.Trees(treeUpdater, registers.updater(), hasRegisters);
        TreeCheckpoint checkpoint;
        if (isLastCheckpointSaved && lastFullCheckpoint != null && changeAllowance > 0) {
            checkpoint =
                    TreeCheckpoint.incremental(
                            lastFullCheckpoint,
                            ++checkpointNumber,
                            state.commitNumber(),
                            trees,
                            digester);
            changeAllowance -= CHECKPOINT_OVERHEAD + checkpoint.size();
        } else {
            checkpoint = TreeCheckpoint.full(trees, partitioner, state, digester);
            lastFullCheckpoint = checkpoint.base();
            checkpointNumber = 0;
            changeAllowance =
                    (long) CHECKPOINT_OVERHEAD * partitioner.partitions() + checkpoint.size();
        }
        isLastCheckpointSaved = false;
        return checkpoint;
    }

    public void onCheckpointSaved() {
        isLastCheckpointSaved = true;
    }

    /**
     * Stores the state and the trees. If that fails, for example on a full disk, stores only the
     * state.
     */
    public void commitAtStartup(ShardState state) throws IOException {
        commit(state, checkpoint(state)::save);
    }

    /** Like {@link #commitAtStartup}, but for the last commit of a clean shutdown. */
    public void commitAtShutdown(ShardState state) throws IOException {
        isLastCheckpointSaved = false;
        commit(state, checkpoint(state)::saveAtShutdown);
    }

    private void commit(ShardState state, Consumer<SortedTables.Transaction> trees)
            throws IOException {
        try {
            tables.replaceTrees(state, trees);
            onCheckpointSaved();
        } catch (IOException e) {
            runtime.logger()
                    .log(System.Logger.Level.WARNING, "the Merkle trees could not be saved", e);
            tables.replaceTrees(state, _ -> {});
        }
    }
}

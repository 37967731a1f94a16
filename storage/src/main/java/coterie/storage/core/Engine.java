package coterie.storage.core;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.CellListener;
import coterie.storage.CellReader;
import coterie.storage.CellUpdate;
import coterie.storage.ChangeListener;
import coterie.storage.CommitStep;
import coterie.storage.DiscardCorruptHint;
import coterie.storage.HintCount;
import coterie.storage.IndexStep;
import coterie.storage.PendingRepair;
import coterie.storage.PendingRepairChange;
import coterie.storage.RecordLookup;
import coterie.storage.Slot;
import coterie.storage.StorageEngine;
import coterie.storage.StorageStatistics;
import coterie.storage.TableScan;
import coterie.storage.UpdateOutcome;
import coterie.storage.UpdateOutcome.Cause;
import coterie.storage.binary.MalformedException;
import coterie.storage.core.SortedTables.Reader;
import coterie.storage.core.UpdateQueue.Offer;
import coterie.storage.core.UpdateQueue.Pending;
import coterie.storage.core.UpdateQueue.PendingCells;
import coterie.storage.core.UpdateQueue.QueuedRepairChange;
import coterie.storage.core.UpdateQueue.TreeTask;
import coterie.storage.core.UpdateQueue.Work;
import coterie.storage.log.CommitLog;
import coterie.storage.log.Segments;
import coterie.storage.merkle.Rehash;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.TreeView;
import coterie.storage.table.ShardTable;
import java.io.IOException;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The log-structured storage engine of a shard: a commit log that is synced once per group of
 * updates, and sorted tables to which the log is flushed.
 *
 * <p>A read consults the in-memory overlays and then the tables. Updates are queued for the shard's
 * {@link Writer}, and scans and listings go to its {@link BackgroundReader}. After a disk failure
 * has stopped the shard, updates are rejected, scans return null, and reads never complete, as if
 * the node were down.
 */
public final class Engine implements StorageEngine {

    /** The log keeps this part of an overlay's memory for its drafts. */
    private static final int DRAFTS_IN_OVERLAY = 8;

    private final EngineRuntime host;
    private final Partitioner partitioner;
    private final Disk disk;
    private final Tables tables;
    private final CommitLog log;
    private final WriteBuffers layers;
    private final DotSequence dots;
    private final long recoveredPosition;
    private final DiskSpaceGuard room;
    private final UpdateQueue queue;
    private final GroupCommit groups;
    private final Flusher drain;
    private final Applier applier;
    private final Writer writer;
    private final InlineReader inline;
    private final BackgroundReader reader;

    /** The persistent resources of a shard. */
    public record Disk(SortedTables tables, Segments log, DiskSpace space) {}

    private Engine(
            Disk disk,
            Tables tables,
            CommitLog log,
            Partitioner partitioner,
            StorageSettings settings,
            EngineRuntime host)
            throws IOException {
        this.host = host;
        this.partitioner = partitioner;
        this.disk = disk;
        this.tables = tables;
        this.log = log;
        long run = host.random().nextLong();
        KeyedHash hash = new KeyedHash(run);
        long memoryBytes = settings.overlayBytes();
        CommitLogReplay replay =
                new CommitLogReplay(
                        tables, log, disk.space(), partitioner, memoryBytes, hash, host.log());
        ShardState found = replay.recover();
        recoveredPosition = found.commits();
        dots = new DotSequence(found, run, host.random());
        ShardTrees trees =
                new ShardTrees(tables, partitioner, replay.trees(), settings.leafRecords(), host);
        ShardState opened = dots.next(false, null);
        trees.begin(opened);
        dots.committed(opened);
        log.begin(run);
        long records = tables.fill(Reader.WRITER).records();
        layers = new WriteBuffers(settings.durability() == Durability.ASYNC, records, hash);
        room = new DiskSpaceGuard(tables, disk.space(), settings.map().maxBytes(), host);
        drain = new Flusher(tables, log, layers, trees, room, host, opened.commits(), memoryBytes);
        groups = new GroupCommit(tables, log, layers, drain, dots, trees, host);
        applier = new Applier(tables, dots, partitioner, settings, host);
        queue = new UpdateQueue(settings.queue(), host::wakeWriterSoon);
        writer =
                new Writer(
                        queue, layers, applier, groups, drain, dots, trees, room, settings, host);
        inline = new InlineReader(tables, layers, partitioner, groups, applier, host.log());
        reader = new BackgroundReader(tables, layers, writer, host, partitioner, dots);
    }

    /**
     * Opens the shard that the disk holds, or makes one. It may go on under its incarnation only
     * where it was shut down in order; the mark that says so is gone from the disk when this
     * returns.
     *
     * @param settings whose bound for hints is this shard's part
     */
    public static Engine open(
            Disk disk, EngineRuntime host, Partitioner partitioner, StorageSettings settings)
            throws IOException {
        Tables tables = new Tables(disk.tables(), host.log());
        CommitLog log = CommitLog.open(disk.log());
        log.keepSpare(FlushTrigger.LOG_FACTOR * settings.overlayBytes());
        log.keepDraft(settings.overlayBytes() / DRAFTS_IN_OVERLAY);
        try {
            return new Engine(disk, tables, log, partitioner, settings, host);
        } catch (IOException | RuntimeException e) {
            log.close();
            throw e;
        }
    }

    /**
     * From now on the log omits the values that a key already had. Released versions cannot replay
     * such a log. From any thread.
     */
    public void logDeltas() {
        groups.logDeltas();
    }

    /** For the host. */
    public Writer writer() {
        return writer;
    }

    @Override
    public long incarnation() {
        return dots.incarnation();
    }

    @Override
    public long position() {
        return dots.state().commits();
    }

    @Override
    public long recoveredPosition() {
        return recoveredPosition;
    }

    @Override
    public void keepIncarnation() {
        dots.keep();
    }

    @Override
    public void read(Key key, Consumer<RecordLookup> listener) {
        read(key, () -> inline.read(key), listener);
    }

    @Override
    public void readWithHints(Key key, Consumer<RecordLookup> listener) {
        read(key, () -> inline.readWithHints(key), listener);
    }

    private void read(
            Key key, Supplier<@Nullable RecordLookup> read, Consumer<RecordLookup> listener) {
        if (!writer.isStopped()) {
            host.read(
                    new EngineRuntime.Lookup<>(
                            ShardTable.RECORDS, key, read, held -> held.siblings().sizeBytes()),
                    listener);
        }
    }

    @Override
    public void update(List<CommitStep> steps) {
        if (steps.size() > 1
                && steps.stream().map(CommitStep::slot).distinct().count() < steps.size()) {
            throw new IllegalArgumentException("two steps of a commit change the same: " + steps);
        }
        for (CommitStep step : steps) {
            if (step.slot() instanceof Slot.Own(Key key)) {
                host.expect(key);
            }
        }
        offer(Pending.of(steps));
    }

    @Override
    public void dropUnwanted(Key key) {
        Work dropped = queue.removeUnwanted(key);
        if (dropped != null) {
            reject(dropped, Cause.EXPIRED);
        }
    }

    private void offer(Work work) {
        switch (queue.offer(work)) {
            case TAKEN -> {}
            case OVERLOADED -> reject(work, Cause.OVERLOADED);
            case CLOSED -> reject(work, Cause.CLOSED);
        }
    }

    private void reject(Work work, Cause cause) {
        List<AppliedUpdate> rejected = work.ended(new UpdateOutcome.Rejected(cause)).toList();
        host.post(() -> AppliedUpdate.tellEnded(rejected));
    }

    @Override
    public <P> void scan(TableScan<P> scan, Consumer<@Nullable P> listener) {
        reader.scan(scan, this::discard, listener);
    }

    private void discard(Slot.Hint slot, long order) {
        update(slot, new DiscardCorruptHint(order), _ -> {});
    }

    @Override
    public boolean hasExpiries() {
        return groups.ledger().hasExpiries();
    }

    @Override
    public void index(IndexStep step, CellListener<Boolean> listener) {
        offer(new UpdateQueue.PendingIndexStep(step, listener));
    }

    @Override
    public SortedSet<String> indexedBuckets() {
        return applier.indexedBuckets();
    }

    @Override
    public void listen(@Nullable ChangeListener listener) {
        groups.listen(listener);
    }

    @Override
    public List<HintCount> hintCounts() {
        return List.copyOf(groups.ledger().hints().values());
    }

    @Override
    public SortedMap<PendingRepair, Long> owed() {
        return groups.ledger().owed();
    }

    @Override
    public void change(PendingRepairChange change, Runnable durable) {
        Offer _ = queue.offer(new QueuedRepairChange(change, durable));
    }

    @Override
    public <A> void change(PartitionId partition, CellUpdate<A> update, CellListener<A> listener) {
        offer(new PendingCells<>(partition, update, listener));
    }

    @Override
    public void readCells(Key key, CellReader listener) {
        if (!writer.isStopped()) {
            host.read(
                    new EngineRuntime.Lookup<>(
                            ShardTable.CELLS,
                            key,
                            () -> inline.readCells(key),
                            cells -> cells.ofKey().sizeBytes()),
                    cells -> listener.read(cells.ofPartition(), cells.ofKey()));
        }
    }

    @Override
    public boolean startedEmpty() {
        return dots.state().startedEmpty();
    }

    @Override
    public void tree(TreeQuery query, Consumer<@Nullable TreeView> listener) {
        TreeUpdater.check(partitioner, query);
        ask(new TreeTask.OfTree(query, listener), listener);
    }

    @Override
    public void rehash(Rehash rehash, Consumer<Rehash.@Nullable Step> listener) {
        TreeUpdater.check(partitioner, rehash);
        ask(new TreeTask.OfRehash(rehash, listener), listener);
    }

    private void ask(TreeTask request, Consumer<?> listener) {
        if (queue.ask(request) != Offer.TAKEN) {
            host.post(() -> listener.accept(null));
        }
    }

    @Override
    public StorageStatistics statistics() {
        TableUsage fill;
        try {
            fill = tables.fill(Reader.BACKGROUND);
        } catch (ClosedStoreException _) {
            fill = new TableUsage(0, 0, 0);
        }
        return new StorageStatistics(
                layers.records(),
                fill.usedBytes(),
                Math.max(0, fill.endBytes() - fill.usedBytes()),
                tables.mapBytes(),
                inline.reads(),
                writer.updates(),
                writer.commits(),
                tables.damaged().sum(),
                applier.diverged().sum(),
                queue.size(),
                groups.ledger().hintCount(),
                groups.ledger().hintBytes(),
                room.isFull(),
                isStopped());
    }

    /** The buckets that have synced records, or listed cells. From any thread. */
    public SortedSet<String> buckets(boolean ofCells) throws IOException {
        try {
            return new BucketNames(tables, layers).all(ofCells);
        } catch (MalformedException | ClosedStoreException e) {
            throw new IOException("the buckets cannot be read: " + e.getMessage(), e);
        }
    }

    /** Has the tables take over all that is synced by now. From any thread. */
    public Flush flush() {
        drain.countFlushes(1);
        return new Flush();
    }

    /**
     * A flush of the shard to its tables. From its completion until it is closed, every view of the
     * tables is a point-in-time snapshot of the shard.
     */
    public final class Flush implements AutoCloseable {
        private final long synced = dots.state().commits();

        private Flush() {
            if (drain.commits() < synced) {
                writer.wantDrain();
            }
        }

        public boolean isDone() {
            return drain.commits() >= synced && !drain.isPartial();
        }

        @Override
        public void close() {
            drain.countFlushes(-1);
        }
    }

    /** Whether the shard has stopped for a fault of its disk. */
    public boolean isStopped() {
        return writer.isStopped();
    }

    @Override
    public void close(Runnable closed) {
        queue.close();
        host.wakeWriter();
        host.close(this::release, closed);
    }

    private void release() {
        disk.tables().close();
        try {
            log.close();
        } catch (IOException e) {
            host.log().log(System.Logger.Level.WARNING, "the commit log could not be closed", e);
        }
    }

    UpdateQueue queue() {
        return queue;
    }

    public WriteBuffers layers() {
        return layers;
    }

    Flusher drain() {
        return drain;
    }

    Tables tables() {
        return tables;
    }

    DotSequence dots() {
        return dots;
    }
}

package coterie.simulator.cluster;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.simulator.check.KeyHistory;
import coterie.storage.ChangeIndexStep;
import coterie.storage.ChangeListener;
import coterie.storage.DiskProbe;
import coterie.storage.HintBacklog;
import coterie.storage.PendingRepairChange;
import coterie.storage.RegisterReadListener;
import coterie.storage.RegisterRowUpdate;
import coterie.storage.RegisterUpdateListener;
import coterie.storage.ShardCorruption;
import coterie.storage.StorageEngine;
import coterie.storage.StorageStatistics;
import coterie.storage.memory.Quota;
import coterie.storage.merkle.Rehash;
import coterie.storage.merkle.SegmentQuery;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.TreeView;
import coterie.storage.row.PendingRepair;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.ShardTable;
import coterie.storage.scan.TableScan;
import coterie.storage.update.Change;
import coterie.storage.update.CommitStep;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.Purge;
import coterie.storage.update.Slot;
import coterie.storage.update.StoreWriteAsHint;
import coterie.storage.update.Update;
import coterie.storage.update.UpdateListener;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A storage engine wrapper that reports every issued dot and stored record to the {@link
 * KeyHistory}, before anything else sees them.
 */
final class ObservedEngine implements StorageEngine {

    private final SimulatedCluster cluster;
    private final NodeId node;
    private final SimulatedMailbox mailbox;
    private final StorageEngine engine;
    private final FaultInjector faults;
    private final EngineFaultInjector engineFaults;
    private final SplittableRandom random;

    ObservedEngine(
            SimulatedCluster cluster,
            SimulatedMailbox mailbox,
            StorageEngine engine,
            FaultInjector faults,
            SplittableRandom random) {
        this.cluster = cluster;
        this.mailbox = mailbox;
        this.node = mailbox.node();
        this.engine = engine;
        this.faults = faults;
        this.random = random;
        this.engineFaults = new EngineFaultInjector(cluster, node);
        engineFaults.onOpened(engine);
    }

    @Override
    public void update(List<CommitStep> steps) {
        Interceptor interceptor = cluster.interceptor();
        UpdateOutcome fakeOutcome =
                interceptor.isCheckedByTest(steps.getFirst().slot().key())
                        ? null
                        : faults.fakeOutcome(steps.getFirst().update());
        if (fakeOutcome != null) {
            mailbox.post(() -> steps.getFirst().listener().onCompleted(fakeOutcome));
            return;
        }
        List<CommitStep> observedSteps = new ArrayList<>();
        Observer precedingWrite = null;
        for (CommitStep step : steps) {
            // One commit can purge both a key of the scenario and one of the test.
            if (interceptor.isCheckedByTest(step.slot().key())) {
                observedSteps.add(interceptor.alterStep(node, step));
                continue;
            }
            Observer observer = new Observer(step, precedingWrite);
            observedSteps.add(
                    new CommitStep(
                            step.slot(),
                            engineFaults.alterUpdate(step.slot(), step.update()),
                            observer));
            precedingWrite = step.update() instanceof CoordinatedWrite ? observer : precedingWrite;
        }
        commit(observedSteps);
    }

    private void commit(List<CommitStep> steps) {
        engine.update(steps.stream().map(cluster.purges()::observed).toList());
    }

    /** Receives each step of an update before the node does. */
    private final class Observer implements UpdateListener {

        private final Slot slot;
        private final Update requestedUpdate;
        private final UpdateListener listener;
        private final @Nullable Observer precedingWrite;
        private @Nullable StoredRecord storedRecord;
        private Siblings purgedTombstones = Siblings.NONE;
        private CausalContext prunedContext = CausalContext.EMPTY;
        private boolean replacesCorruptHint;

        /**
         * @param precedingWrite the observer of the preceding write in the same commit, or null
         */
        Observer(CommitStep step, @Nullable Observer precedingWrite) {
            this.slot = step.slot();
            this.requestedUpdate = step.update();
            this.listener = step.listener();
            this.precedingWrite = precedingWrite;
        }

        private Update resolvedUpdate() {
            return requestedUpdate.resolve(
                    precedingWrite == null ? null : precedingWrite.storedRecord);
        }

        @Override
        public boolean isCallerWaiting() {
            return listener.isCallerWaiting();
        }

        @Override
        public void onApplied(Change change) {
            if (change instanceof Change.Store store) {
                storedRecord = store.record();
            }
            if (requestedUpdate instanceof Purge && change instanceof Change.Remove) {
                purgedTombstones = cluster.machine(node).durableRecord(slot.key()).siblings();
            } else if (requestedUpdate instanceof Purge purge && change instanceof Change.Store) {
                prunedContext = purge.prunableEntries();
            }
            replacesCorruptHint = hasCorruptHint();
            checkAppliedChange(slot, requestedUpdate, change);
            if (!(requestedUpdate instanceof StoreWriteAsHint)) {
                cluster.observer().onMerged(node, slot.key(), change);
            }
            faults.runAsCoordinator(() -> listener.onApplied(faults.alterChange(change)));
        }

        @Override
        public void onCompleted(UpdateOutcome outcome) {
            if (!(requestedUpdate instanceof StoreWriteAsHint)) {
                cluster.scheduler().trace("completed at " + node, outcome.toString());
                cluster.observer().onCompleted(node, slot.key(), outcome);
            }
            if (outcome instanceof UpdateOutcome.Durable durable) {
                observeDurable(slot, resolvedUpdate(), durable.change());
                if (replacesCorruptHint && !hasCorruptHint() && slot instanceof Slot.Hint hint) {
                    cluster.hintChecker()
                            .onCorruptHintReplaced(node, hint.target(), hint.key(), engine);
                }
                cluster.history(slot.key()).recordPurge(purgedTombstones);
                cluster.history(slot.key()).recordPruning(prunedContext);
            }
            listener.onCompleted(outcome);
        }

        /** Whether this step's slot is a hint that is corrupt on disk. */
        private boolean hasCorruptHint() {
            return slot instanceof Slot.Hint(NodeId target, Key key)
                    && cluster.machine(node).disks().hasCorruptHint(target, key);
        }
    }

    private void observeDurable(Slot slot, Update update, Change change) {
        if (change instanceof Change.Store store) {
            engineFaults.onRecordDurable(slot, store.record(), this);
        }
        if (slot instanceof Slot.Hint hint) {
            cluster.hintChecker().onHintChanged(node, hint, update, change, engine);
        }
    }

    private void checkAppliedChange(Slot slot, Update update, Change change) {
        KeyHistory history = cluster.history(slot.key());
        if (change instanceof Change.Store store) {
            if (update instanceof CoordinatedWrite write) {
                cluster.onDotIssued(node, slot.key(), write, store.record());
            }
            history.checkSiblings(store.record().siblings(), "the record at " + node);
            if (slot instanceof Slot.LocalReplica) {
                history.requireNoResurrection(
                        store.record().siblings(),
                        history.obsoleteWrites(),
                        "the record at " + node);
            }
        }
    }

    /**
     * Returns the record as of the call, either synchronously or after a short delay, as a real
     * engine may.
     */
    @Override
    public void read(Key key, Consumer<RecordLookup> listener) {
        engine.read(key, observingListener(key, listener));
    }

    @Override
    public void readWithHints(Key key, Consumer<RecordLookup> listener) {
        engine.readWithHints(key, observingListener(key, listener));
    }

    private Consumer<RecordLookup> observingListener(Key key, Consumer<RecordLookup> listener) {
        if (cluster.interceptor().isCheckedByTest(key)) {
            return listener;
        }
        return found -> {
            RecordLookup lookup = engineFaults.alterLookup(found);
            cluster.history(key).checkSiblings(lookup.siblings(), "the replica " + node);
            cluster.observer().onRead(node, key, lookup);
            long delay = cluster.scenario().latency().readNanos(random);
            if (delay < 0) {
                listener.accept(lookup);
            } else {
                cluster.scheduler()
                        .after(
                                delay,
                                node + " reads",
                                () -> mailbox.post(() -> listener.accept(lookup)));
            }
        };
    }

    @Override
    public void dropAbandonedUpdates(Key key) {
        engine.dropAbandonedUpdates(key);
    }

    @Override
    public long incarnation() {
        return engine.incarnation();
    }

    @Override
    public void keepIncarnation() {
        engine.keepIncarnation();
    }

    @Override
    public <P> void scan(TableScan<P> scan, Consumer<@Nullable P> listener) {
        cluster.interceptor()
                .scan(
                        node,
                        engine,
                        scan,
                        page -> listener.accept(engineFaults.alterPage(scan, page)));
    }

    @Override
    public void readTreeNode(
            ShardTable table, TreeQuery query, Consumer<@Nullable TreeView> listener) {
        engine.readTreeNode(
                table, query, view -> listener.accept(engineFaults.alterTreeView(query, view)));
    }

    @Override
    public void readSegments(
            ShardTable table,
            SegmentQuery query,
            Consumer<SegmentQuery.@Nullable Result> listener) {
        engine.readSegments(table, query, listener);
    }

    @Override
    public void rehash(
            ShardTable table, Rehash rehash, Consumer<Rehash.@Nullable StepResult> listener) {
        engine.rehash(table, rehash, listener);
    }

    @Override
    public boolean mayHaveExpiringValues() {
        return engine.mayHaveExpiringValues();
    }

    @Override
    public void buildChangeIndex(ChangeIndexStep step, RegisterUpdateListener<Boolean> listener) {
        engine.buildChangeIndex(step, listener);
    }

    @Override
    public SortedSet<String> indexedBuckets() {
        return engine.indexedBuckets();
    }

    @Override
    public void setRegionCount(int count) {
        engine.setRegionCount(count);
    }

    @Override
    public void setMapCacheQuota(Quota quota) {
        engine.setMapCacheQuota(quota);
    }

    @Override
    public void setChangeListener(@Nullable ChangeListener listener) {
        engine.setChangeListener(listener);
    }

    @Override
    public List<HintBacklog> hintBacklogs() {
        return engine.hintBacklogs();
    }

    @Override
    public SortedMap<PendingRepair, Long> pendingRepairs() {
        return engine.pendingRepairs();
    }

    @Override
    public void updatePendingRepairs(PendingRepairChange change, Runnable onDurable) {
        if (engineFaults.shouldDrop(change)) {
            mailbox.post(onDurable);
        } else {
            engine.updatePendingRepairs(
                    change,
                    () -> {
                        if (change instanceof PendingRepairChange.MarkRepaired markRepaired
                                && !engine.pendingRepairs()
                                        .containsKey(markRepaired.pendingRepair())) {
                            cluster.hintChecker()
                                    .onPendingRepairCompleted(node, markRepaired.pendingRepair());
                        }
                        onDurable.run();
                        engineFaults.onPendingRepairDurable(change, this);
                    });
        }
    }

    @Override
    public <A> void updateRegisters(
            PartitionId partition,
            RegisterRowUpdate<A> update,
            RegisterUpdateListener<A> listener) {
        engine.updateRegisters(partition, update, listener);
    }

    @Override
    public void readRegister(Key key, RegisterReadListener listener) {
        engine.readRegister(key, listener);
    }

    @Override
    public long lastCommitNumber() {
        return engine.lastCommitNumber();
    }

    @Override
    public long recoveredCommitNumber() {
        return engine.recoveredCommitNumber();
    }

    @Override
    public boolean mayHaveLostData() {
        return engine.mayHaveLostData();
    }

    @Override
    public boolean isStopped() {
        return engine.isStopped();
    }

    @Override
    public boolean isFull() {
        return engine.isFull();
    }

    @Override
    public void probeDisk(Consumer<DiskProbe> listener) {
        engine.probeDisk(listener);
    }

    @Override
    public @Nullable ShardCorruption corruption() {
        return engine.corruption();
    }

    @Override
    public boolean hasAllChecksums() {
        return engine.hasAllChecksums();
    }

    @Override
    public boolean ensureFlushed(long commit) {
        return engine.ensureFlushed(commit);
    }

    @Override
    public StorageStatistics statistics() {
        return engine.statistics();
    }

    @Override
    public void close(Runnable onClosed) {
        engine.close(onClosed);
    }
}

package coterie.simulator.cluster;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.CellListener;
import coterie.storage.CellReader;
import coterie.storage.CellUpdate;
import coterie.storage.Change;
import coterie.storage.ChangeListener;
import coterie.storage.CommitStep;
import coterie.storage.CoordinatedWrite;
import coterie.storage.HintCount;
import coterie.storage.IndexStep;
import coterie.storage.PendingRepair;
import coterie.storage.PendingRepairChange;
import coterie.storage.Purge;
import coterie.storage.RecordLookup;
import coterie.storage.Slot;
import coterie.storage.StorageEngine;
import coterie.storage.StorageStatistics;
import coterie.storage.StoreWriteAsHint;
import coterie.storage.StoredRecord;
import coterie.storage.TableScan;
import coterie.storage.Update;
import coterie.storage.UpdateListener;
import coterie.storage.UpdateOutcome;
import coterie.storage.merkle.Rehash;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.TreeView;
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
    private final FaultInjector sabotage;
    private final EngineFaultInjector engineSabotage;
    private final SplittableRandom random;

    ObservedEngine(
            SimulatedCluster cluster,
            SimulatedMailbox mailbox,
            StorageEngine engine,
            FaultInjector sabotage,
            SplittableRandom random) {
        this.cluster = cluster;
        this.mailbox = mailbox;
        this.node = mailbox.node();
        this.engine = engine;
        this.sabotage = sabotage;
        this.random = random;
        this.engineSabotage = new EngineFaultInjector(cluster, node);
        engineSabotage.opened(engine);
    }

    @Override
    public void update(List<CommitStep> steps) {
        Interceptor test = cluster.interceptor();
        if (test.owns(steps.getFirst().slot().key())) {
            engine.update(steps.stream().map(step -> test.step(node, step)).toList());
            return;
        }
        UpdateOutcome unasked = sabotage.unasked(steps.getFirst().update());
        if (unasked != null) {
            mailbox.post(() -> steps.getFirst().listener().completed(unasked));
            return;
        }
        List<CommitStep> observed = new ArrayList<>();
        Observer write = null;
        for (CommitStep step : steps) {
            Observer observer = new Observer(step, write);
            observed.add(
                    new CommitStep(
                            step.slot(),
                            engineSabotage.instead(step.slot(), step.update()),
                            observer));
            write = step.update() instanceof CoordinatedWrite ? observer : write;
        }
        engine.update(observed);
    }

    /** Receives each step of an update before the node does. */
    private final class Observer implements UpdateListener {

        private final Slot slot;
        private final Update asked;
        private final UpdateListener listener;
        private final @Nullable Observer write;
        private @Nullable StoredRecord written;
        private Siblings collected = Siblings.NONE;
        private CausalContext shortened = CausalContext.EMPTY;
        private boolean isInPlaceOfRotten;

        /**
         * @param write of the write that stands before it in the same commit
         */
        Observer(CommitStep step, @Nullable Observer write) {
            this.slot = step.slot();
            this.asked = step.update();
            this.listener = step.listener();
            this.write = write;
        }

        private Update update() {
            return asked.after(write == null ? null : write.written);
        }

        @Override
        public boolean isStillWanted() {
            return listener.isStillWanted();
        }

        @Override
        public void merged(Change change) {
            if (change instanceof Change.Store store) {
                written = store.record();
            }
            if (asked instanceof Purge && change instanceof Change.Remove) {
                collected = cluster.machine(node).durably(slot.key()).siblings();
            } else if (asked instanceof Purge collect && change instanceof Change.Store) {
                shortened = collect.idle();
            }
            isInPlaceOfRotten = isRotten();
            observe(slot, asked, change);
            if (!(asked instanceof StoreWriteAsHint)) {
                cluster.narrator().merged(node, slot.key(), change);
            }
            sabotage.coordinate(() -> listener.merged(sabotage.decided(change)));
        }

        @Override
        public void completed(UpdateOutcome outcome) {
            if (!(asked instanceof StoreWriteAsHint)) {
                cluster.schedule().note("completed at " + node, outcome.toString());
                cluster.narrator().completed(node, slot.key(), outcome);
            }
            if (outcome instanceof UpdateOutcome.Durable durable) {
                observeDurable(slot, update(), durable.change());
                if (isInPlaceOfRotten && !isRotten() && slot instanceof Slot.Hint hint) {
                    cluster.keptHints().replaced(node, hint.target(), hint.key(), engine);
                }
                cluster.history(slot.key()).collected(collected);
                cluster.history(slot.key()).shortened(shortened);
            }
            listener.completed(outcome);
        }

        /** Whether the disk has a hint in this place that cannot be read. */
        private boolean isRotten() {
            return slot instanceof Slot.Hint(NodeId target, Key key)
                    && cluster.machine(node).disks().isRottenHint(target, key);
        }
    }

    private void observeDurable(Slot slot, Update update, Change change) {
        if (change instanceof Change.Store store) {
            engineSabotage.stored(slot, store.record(), this);
        }
        if (slot instanceof Slot.Hint hint) {
            cluster.keptHints().changed(node, hint, update, change, engine);
        }
    }

    private void observe(Slot slot, Update update, Change change) {
        KeyHistory history = cluster.history(slot.key());
        if (change instanceof Change.Store store) {
            if (update instanceof CoordinatedWrite write) {
                cluster.issued(node, slot.key(), write, store.record());
            }
            history.examine(store.record().siblings(), "the record at " + node);
            if (slot instanceof Slot.Own) {
                history.requireNothingBack(
                        store.record().siblings(), history.gone(), "the record at " + node);
            }
        }
    }

    /**
     * Answers at once or, as an engine may, a little later, with what was held when it was asked.
     */
    @Override
    public void read(Key key, Consumer<RecordLookup> listener) {
        engine.read(key, observed(key, listener));
    }

    @Override
    public void readWithHints(Key key, Consumer<RecordLookup> listener) {
        engine.readWithHints(key, observed(key, listener));
    }

    private Consumer<RecordLookup> observed(Key key, Consumer<RecordLookup> listener) {
        if (cluster.interceptor().owns(key)) {
            return listener;
        }
        return found -> {
            RecordLookup held = engineSabotage.trusted(found);
            cluster.history(key).examine(held.siblings(), "the replica " + node);
            cluster.narrator().read(node, key, held);
            long delay = cluster.scenario().pace().readNanos(random);
            if (delay < 0) {
                listener.accept(held);
            } else {
                cluster.schedule()
                        .after(
                                delay,
                                node + " reads",
                                () -> mailbox.post(() -> listener.accept(held)));
            }
        };
    }

    @Override
    public void dropUnwanted(Key key) {
        engine.dropUnwanted(key);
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
                        page -> listener.accept(engineSabotage.shown(scan, page)));
    }

    @Override
    public void tree(TreeQuery query, Consumer<@Nullable TreeView> listener) {
        engine.tree(query, view -> listener.accept(engineSabotage.remembered(query, view)));
    }

    @Override
    public void rehash(Rehash rehash, Consumer<Rehash.@Nullable Step> listener) {
        engine.rehash(rehash, listener);
    }

    @Override
    public boolean hasExpiries() {
        return engine.hasExpiries();
    }

    @Override
    public void index(IndexStep step, CellListener<Boolean> listener) {
        engine.index(step, listener);
    }

    @Override
    public SortedSet<String> indexedBuckets() {
        return engine.indexedBuckets();
    }

    @Override
    public void listen(@Nullable ChangeListener listener) {
        engine.listen(listener);
    }

    @Override
    public List<HintCount> hintCounts() {
        return engine.hintCounts();
    }

    @Override
    public SortedMap<PendingRepair, Long> owed() {
        return engine.owed();
    }

    @Override
    public void change(PendingRepairChange change, Runnable durable) {
        if (engineSabotage.forgets(change)) {
            mailbox.post(durable);
        } else {
            engine.change(
                    change,
                    () -> {
                        if (change instanceof PendingRepairChange.Settle settled
                                && !engine.owed().containsKey(settled.owed())) {
                            cluster.keptHints().settled(node, settled.owed());
                        }
                        durable.run();
                        engineSabotage.changed(change, this);
                    });
        }
    }

    @Override
    public <A> void change(PartitionId partition, CellUpdate<A> update, CellListener<A> listener) {
        engine.change(partition, update, listener);
    }

    @Override
    public void readCells(Key key, CellReader listener) {
        engine.readCells(key, listener);
    }

    @Override
    public long position() {
        return engine.position();
    }

    @Override
    public long recoveredPosition() {
        return engine.recoveredPosition();
    }

    @Override
    public boolean startedEmpty() {
        return engine.startedEmpty();
    }

    @Override
    public StorageStatistics statistics() {
        return engine.statistics();
    }

    @Override
    public void close(Runnable closed) {
        engine.close(closed);
    }
}

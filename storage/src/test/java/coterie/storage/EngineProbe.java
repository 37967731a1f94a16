package coterie.storage;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.HintScan;
import coterie.storage.scan.Listing;
import coterie.storage.scan.Page;
import coterie.storage.scan.Scan;
import coterie.storage.scan.TableScan;
import coterie.storage.scan.TombstoneScan;
import coterie.storage.update.Change;
import coterie.storage.update.CommitStep;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.SiblingLimits;
import coterie.storage.update.Slot;
import coterie.storage.update.StoreWriteAsHint;
import coterie.storage.update.Update;
import coterie.storage.update.UpdateListener;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A blocking test client for a storage engine. It checks that an update's callbacks run in order,
 * on the mailbox, and not inside the submitting call.
 */
public final class EngineProbe {

    /** Limits that tests do not reach. */
    public static final SiblingLimits LIMITS = new SiblingLimits(100, 1 << 20);

    private final EngineHarness harness;

    public EngineProbe(EngineHarness harness) {
        this.harness = harness;
    }

    /** Returns a key in the bucket {@code b}. */
    public static Key key(String text) {
        return Key.of("b", text.getBytes(StandardCharsets.UTF_8));
    }

    static Value value(String text) {
        return new Content("text/plain", text.getBytes(StandardCharsets.UTF_8));
    }

    public static CoordinatedWrite write(@Nullable CausalContext context, String text) {
        return new CoordinatedWrite(context, value(text), 1_000, 3, LIMITS);
    }

    public static CoordinatedWrite delete() {
        return new CoordinatedWrite(null, Tombstone.TOMBSTONE, 2_000, 3, LIMITS);
    }

    /** Queues an update and does not wait for it. */
    RecordingListener send(Key key, Update update) {
        return send(key, update, () -> true);
    }

    RecordingListener send(Key key, Update update, BooleanSupplier isCallerWaiting) {
        return send(new Slot.LocalReplica(key), update, isCallerWaiting);
    }

    RecordingListener send(Slot slot, Update update) {
        return send(slot, update, () -> true);
    }

    private RecordingListener send(Slot slot, Update update, BooleanSupplier isCallerWaiting) {
        RecordingListener listener = new RecordingListener(isCallerWaiting);
        listener.isSubmitting = true;
        harness.engine().update(slot, update, listener);
        listener.isSubmitting = false;
        return listener;
    }

    /** Queues one commit that writes the value and stores a hint for each target. */
    RecordingListener sendWriteWithHints(Key key, String text, NodeId... targets) {
        List<Slot> slots = new ArrayList<>(List.of(new Slot.LocalReplica(key)));
        List<Update> updates = new ArrayList<>(List.of(write(CausalContext.EMPTY, text)));
        for (NodeId target : targets) {
            slots.add(new Slot.Hint(target, key));
            updates.add(new StoreWriteAsHint(updates.getFirst()));
        }
        return sendAsOneCommit(slots, updates).getFirst();
    }

    List<RecordingListener> sendAsOneCommit(
            List<? extends Slot> slots, List<? extends Update> updates) {
        List<RecordingListener> listeners = new ArrayList<>();
        List<CommitStep> steps = new ArrayList<>();
        for (int i = 0; i < slots.size(); i++) {
            listeners.add(new RecordingListener(() -> true));
            steps.add(new CommitStep(slots.get(i), updates.get(i), listeners.getLast()));
        }
        listeners.forEach(listener -> listener.isSubmitting = true);
        harness.engine().update(steps);
        listeners.forEach(listener -> listener.isSubmitting = false);
        return listeners;
    }

    /** Runs the update, asserts that it becomes durable, and returns its result. */
    Change apply(Slot slot, Update update) {
        UpdateOutcome outcome = awaitOutcome(send(slot, update));
        assertThat(outcome).isInstanceOf(UpdateOutcome.Durable.class);
        return ((UpdateOutcome.Durable) outcome).change();
    }

    Change apply(Key key, Update update) {
        return apply(new Slot.LocalReplica(key), update);
    }

    /** Applies the change, and waits until it is durable. */
    void updatePendingRepairs(PendingRepairChange change) {
        List<Boolean> durable = new ArrayList<>();
        harness.engine().updatePendingRepairs(change, () -> durable.add(harness.isOnMailbox()));
        harness.runUntil(() -> !durable.isEmpty());
        assertThat(durable).containsExactly(true);
    }

    RecordLookup readWithHints(Key key) {
        List<RecordLookup> results = new ArrayList<>();
        harness.engine().readWithHints(key, results::add);
        harness.runUntil(() -> !results.isEmpty());
        return results.getFirst();
    }

    /** Returns all hints for the target, reading page by page. */
    List<HintScan.Entry> hints(NodeId target, int maxHints, long maxBytes) {
        return readAllPages(maxHints, 0L, after -> new HintScan(target, after, maxHints, maxBytes));
    }

    List<HintScan.Entry> hints(NodeId target) {
        return hints(target, 100, 1 << 20);
    }

    /** Returns all purge candidates of the partition, reading page by page. */
    List<TombstoneScan.Entry> tombstones(PartitionId partition, int maxRecords) {
        return readAllPages(
                maxRecords, null, (Key after) -> new TombstoneScan(partition, after, maxRecords));
    }

    public UpdateOutcome update(Key key, Update update) {
        return awaitOutcome(send(key, update));
    }

    UpdateOutcome awaitOutcome(RecordingListener listener) {
        harness.runUntil(() -> listener.outcome != null);
        return listener.outcome();
    }

    /** Runs the update, and returns the record that it stored. */
    public StoredRecord store(Key key, Update update) {
        return awaitStored(send(key, update));
    }

    /** Waits for the update, and asserts that it durably stored a record. */
    StoredRecord awaitStored(RecordingListener listener) {
        UpdateOutcome outcome = awaitOutcome(listener);
        assertThat(outcome).isInstanceOf(UpdateOutcome.Durable.class);
        assertThat(((UpdateOutcome.Durable) outcome).change()).isInstanceOf(Change.Store.class);
        return ((Change.Store) ((UpdateOutcome.Durable) outcome).change()).record();
    }

    RecordLookup read(Key key) {
        List<RecordLookup> results = new ArrayList<>();
        harness.engine().read(key, results::add);
        harness.runUntil(() -> !results.isEmpty());
        return results.getFirst();
    }

    StoredRecord readExisting(Key key) {
        RecordLookup current = read(key);
        assertThat(current).isInstanceOf(RecordLookup.Found.class);
        return ((RecordLookup.Found) current).record();
    }

    Siblings siblings(Key key) {
        return read(key).siblings();
    }

    public <P> P scan(TableScan<P> scan) {
        List<P> results = new ArrayList<>();
        harness.engine().scan(scan, results::add);
        harness.runUntil(() -> !results.isEmpty());
        return results.getFirst();
    }

    /** Returns the entries of all pages, and asserts that no page exceeds the limit. */
    <E, C> List<E> readAllPages(
            int limit, @Nullable C from, Function<C, TableScan<Page<E, C>>> scanAfter) {
        List<E> entries = new ArrayList<>();
        C after = from;
        do {
            Page<E, C> page = scan(scanAfter.apply(after));
            assertThat(page.entries()).hasSizeLessThanOrEqualTo(limit);
            entries.addAll(page.entries());
            after = page.resumeAfter();
        } while (after != null);
        return entries;
    }

    /** Returns all records of the partition, reading page by page. */
    List<Scan.Entry> scanAll(PartitionId partition, int maxRecords, long maxBytes) {
        return readAllPages(
                maxRecords, null, (Key after) -> new Scan(partition, after, maxRecords, maxBytes));
    }

    /** Returns the bucket's live keys in the partition, reading page by page. */
    List<byte[]> listAll(
            PartitionId partition,
            String bucket,
            byte[] prefix,
            byte @Nullable [] from,
            int limit) {
        return readAllPages(
                limit, from, after -> new Listing(partition, bucket, prefix, after, limit));
    }

    /** Records the callbacks of one update. */
    final class RecordingListener implements UpdateListener {
        private final BooleanSupplier isCallerWaiting;
        private boolean isSubmitting;
        private @Nullable Change appliedChange;
        private @Nullable UpdateOutcome outcome;

        RecordingListener(BooleanSupplier isCallerWaiting) {
            this.isCallerWaiting = isCallerWaiting;
        }

        @Override
        public boolean isCallerWaiting() {
            return isCallerWaiting.getAsBoolean();
        }

        @Override
        public void onApplied(Change change) {
            assertCallbackRules();
            assertThat(appliedChange).as("an earlier onApplied call").isNull();
            assertThat(change).isNotInstanceOf(Change.WriteRejection.class);
            appliedChange = change;
        }

        @Override
        public void onCompleted(UpdateOutcome finalOutcome) {
            assertCallbackRules();
            switch (finalOutcome) {
                case UpdateOutcome.Durable durable ->
                        assertThat(durable.change()).isEqualTo(appliedChange);
                case UpdateOutcome.Failed _ -> {}
                case UpdateOutcome.InvalidWrite _, UpdateOutcome.Rejected _ ->
                        assertThat(appliedChange)
                                .as("onApplied call for a rejected update")
                                .isNull();
            }
            outcome = finalOutcome;
        }

        private void assertCallbackRules() {
            assertThat(harness.isOnMailbox()).as("on the mailbox").isTrue();
            assertThat(isSubmitting).as("inside update()").isFalse();
            assertThat(outcome).as("an earlier outcome").isNull();
        }

        boolean isCompleted() {
            return outcome != null;
        }

        UpdateOutcome outcome() {
            assertThat(outcome).as("outcome").isNotNull();
            return Objects.requireNonNull(outcome);
        }
    }
}

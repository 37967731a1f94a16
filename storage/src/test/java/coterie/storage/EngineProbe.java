package coterie.storage;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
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

/** Asks an engine as a replica would, and checks at every callback what holds of all callbacks. */
public final class EngineProbe {

    /** Limits beyond what a test writes. */
    public static final SiblingLimits LIMITS = new SiblingLimits(100, 1 << 20);

    private final EngineHarness harness;

    EngineProbe(EngineHarness harness) {
        this.harness = harness;
    }

    /** A key of a bucket. */
    public static Key key(String text) {
        return Key.of("b", text.getBytes(StandardCharsets.UTF_8));
    }

    static Value value(String text) {
        return new Content("text/plain", text.getBytes(StandardCharsets.UTF_8));
    }

    static CoordinatedWrite write(@Nullable CausalContext context, String text) {
        return new CoordinatedWrite(context, value(text), 1_000, 3, LIMITS);
    }

    static CoordinatedWrite delete() {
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

    /** Queues a write that is kept for some other nodes in the same commit. */
    RecordingListener sendWriteWithHints(Key key, String text, NodeId... targets) {
        List<Slot> slots = new ArrayList<>(List.of(new Slot.LocalReplica(key)));
        List<Update> updates = new ArrayList<>(List.of(write(CausalContext.EMPTY, text)));
        for (NodeId target : targets) {
            slots.add(new Slot.Hint(target, key));
            updates.add(new StoreWriteAsHint(updates.getFirst()));
        }
        return sendAsOneCommit(slots, updates).getFirst();
    }

    /** Queues one commit. */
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

    /** Makes the update durable, or fails, and says what it decided. */
    Change apply(Slot slot, Update update) {
        UpdateOutcome outcome = awaitOutcome(send(slot, update));
        assertThat(outcome).isInstanceOf(UpdateOutcome.Durable.class);
        return ((UpdateOutcome.Durable) outcome).change();
    }

    Change apply(Key key, Update update) {
        return apply(new Slot.LocalReplica(key), update);
    }

    /** Waits until it is durable. */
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

    /** All hints of a target, in pages. */
    List<HintScan.Entry> hints(NodeId target, int maxHints, long maxBytes) {
        return readAllPages(maxHints, 0L, after -> new HintScan(target, after, maxHints, maxBytes));
    }

    List<HintScan.Entry> hints(NodeId target) {
        return hints(target, 100, 1 << 20);
    }

    /** All records of a partition that hold nothing but tombstones, in pages. */
    List<TombstoneScan.Entry> tombstones(PartitionId partition, int maxRecords) {
        return readAllPages(
                maxRecords, null, (Key after) -> new TombstoneScan(partition, after, maxRecords));
    }

    UpdateOutcome update(Key key, Update update) {
        return awaitOutcome(send(key, update));
    }

    UpdateOutcome awaitOutcome(RecordingListener listener) {
        harness.runUntil(() -> listener.outcome != null);
        return listener.outcome();
    }

    /** Makes the update durable, or fails. */
    StoredRecord store(Key key, Update update) {
        return awaitStored(send(key, update));
    }

    /** Waits until a record is durable, or fails. */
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

    <P> P scan(TableScan<P> scan) {
        List<P> results = new ArrayList<>();
        harness.engine().scan(scan, results::add);
        harness.runUntil(() -> !results.isEmpty());
        return results.getFirst();
    }

    /** The entries of all pages, none of which may have more than the limit. */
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

    /** All entries of a partition, in steps. */
    List<Scan.Entry> scanAll(PartitionId partition, int maxRecords, long maxBytes) {
        return readAllPages(
                maxRecords, null, (Key after) -> new Scan(partition, after, maxRecords, maxBytes));
    }

    /** All live keys of a bucket in a partition, in steps. */
    List<byte[]> listAll(
            PartitionId partition,
            String bucket,
            byte[] prefix,
            byte @Nullable [] from,
            int limit) {
        return readAllPages(
                limit, from, after -> new Listing(partition, bucket, prefix, after, limit));
    }

    /** What one update's listener heard. */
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
            assertThat(appliedChange).as("what was merged before").isNull();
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
                                .as("what was merged of a refused update")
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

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

    static CoordinatedWrite write(@Nullable CausalContext seen, String text) {
        return new CoordinatedWrite(seen, value(text), 1_000, 3, LIMITS);
    }

    static CoordinatedWrite delete() {
        return new CoordinatedWrite(null, Tombstone.TOMBSTONE, 2_000, 3, LIMITS);
    }

    /** Queues an update and does not wait for it. */
    Heard send(Key key, Update update) {
        return send(key, update, () -> true);
    }

    Heard send(Key key, Update update, BooleanSupplier wanted) {
        return send(new Slot.Own(key), update, wanted);
    }

    Heard send(Slot slot, Update update) {
        return send(slot, update, () -> true);
    }

    private Heard send(Slot slot, Update update, BooleanSupplier wanted) {
        Heard heard = new Heard(wanted);
        heard.insideUpdate = true;
        harness.engine().update(slot, update, heard);
        heard.insideUpdate = false;
        return heard;
    }

    /** Queues a write that is kept for some other nodes in the same commit. */
    Heard sendHinting(Key key, String text, NodeId... targets) {
        List<Slot> slots = new ArrayList<>(List.of(new Slot.Own(key)));
        List<Update> updates = new ArrayList<>(List.of(write(CausalContext.EMPTY, text)));
        for (NodeId target : targets) {
            slots.add(new Slot.Hint(target, key));
            updates.add(new StoreWriteAsHint(updates.getFirst()));
        }
        return sendTogether(slots, updates).getFirst();
    }

    /** Queues one commit. */
    List<Heard> sendTogether(List<? extends Slot> slots, List<? extends Update> updates) {
        List<Heard> heard = new ArrayList<>();
        List<CommitStep> steps = new ArrayList<>();
        for (int i = 0; i < slots.size(); i++) {
            heard.add(new Heard(() -> true));
            steps.add(new CommitStep(slots.get(i), updates.get(i), heard.getLast()));
        }
        heard.forEach(one -> one.insideUpdate = true);
        harness.engine().update(steps);
        heard.forEach(one -> one.insideUpdate = false);
        return heard;
    }

    /** Makes the update durable, or fails, and says what it decided. */
    Change change(Slot slot, Update update) {
        UpdateOutcome outcome = outcome(send(slot, update));
        assertThat(outcome).isInstanceOf(UpdateOutcome.Durable.class);
        return ((UpdateOutcome.Durable) outcome).change();
    }

    Change change(Key key, Update update) {
        return change(new Slot.Own(key), update);
    }

    /** Waits until it is durable. */
    void change(PendingRepairChange change) {
        List<Boolean> durable = new ArrayList<>();
        harness.engine().change(change, () -> durable.add(harness.isOnMailbox()));
        harness.runUntil(() -> !durable.isEmpty());
        assertThat(durable).containsExactly(true);
    }

    RecordLookup readWithHints(Key key) {
        List<RecordLookup> heard = new ArrayList<>();
        harness.engine().readWithHints(key, heard::add);
        harness.runUntil(() -> !heard.isEmpty());
        return heard.getFirst();
    }

    /** All hints of a target, in pages. */
    List<HintScan.Entry> hints(NodeId target, int maxHints, long maxBytes) {
        return all(maxHints, 0L, after -> new HintScan(target, after, maxHints, maxBytes));
    }

    List<HintScan.Entry> hints(NodeId target) {
        return hints(target, 100, 1 << 20);
    }

    /** All records of a partition that hold nothing but tombstones, in pages. */
    List<TombstoneScan.Entry> tombstones(PartitionId partition, int maxRecords) {
        return all(
                maxRecords, null, (Key after) -> new TombstoneScan(partition, after, maxRecords));
    }

    UpdateOutcome update(Key key, Update update) {
        return outcome(send(key, update));
    }

    UpdateOutcome outcome(Heard heard) {
        harness.runUntil(() -> heard.outcome != null);
        return heard.outcome();
    }

    /** Makes the update durable, or fails. */
    StoredRecord store(Key key, Update update) {
        return stored(send(key, update));
    }

    /** Waits until a record is durable, or fails. */
    StoredRecord stored(Heard heard) {
        UpdateOutcome outcome = outcome(heard);
        assertThat(outcome).isInstanceOf(UpdateOutcome.Durable.class);
        assertThat(((UpdateOutcome.Durable) outcome).change()).isInstanceOf(Change.Store.class);
        return ((Change.Store) ((UpdateOutcome.Durable) outcome).change()).record();
    }

    RecordLookup read(Key key) {
        List<RecordLookup> heard = new ArrayList<>();
        harness.engine().read(key, heard::add);
        harness.runUntil(() -> !heard.isEmpty());
        return heard.getFirst();
    }

    StoredRecord found(Key key) {
        RecordLookup held = read(key);
        assertThat(held).isInstanceOf(RecordLookup.Found.class);
        return ((RecordLookup.Found) held).record();
    }

    Siblings siblings(Key key) {
        return read(key).siblings();
    }

    <P> P scan(TableScan<P> scan) {
        List<P> heard = new ArrayList<>();
        harness.engine().scan(scan, heard::add);
        harness.runUntil(() -> !heard.isEmpty());
        return heard.getFirst();
    }

    /** The entries of all pages, none of which may have more than the limit. */
    <E, C> List<E> all(int limit, @Nullable C from, Function<C, TableScan<Page<E, C>>> scanAfter) {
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
        return all(
                maxRecords, null, (Key after) -> new Scan(partition, after, maxRecords, maxBytes));
    }

    /** All live keys of a bucket in a partition, in steps. */
    List<byte[]> listAll(
            PartitionId partition,
            String bucket,
            byte[] prefix,
            byte @Nullable [] from,
            int limit) {
        return all(limit, from, after -> new Listing(partition, bucket, prefix, after, limit));
    }

    /** What one update's listener heard. */
    final class Heard implements UpdateListener {
        private final BooleanSupplier wanted;
        private boolean insideUpdate;
        private @Nullable Change merged;
        private @Nullable UpdateOutcome outcome;

        Heard(BooleanSupplier wanted) {
            this.wanted = wanted;
        }

        @Override
        public boolean isStillWanted() {
            return wanted.getAsBoolean();
        }

        @Override
        public void merged(Change change) {
            checkCall();
            assertThat(merged).as("what was merged before").isNull();
            assertThat(change).isNotInstanceOf(Change.WriteRejection.class);
            merged = change;
        }

        @Override
        public void completed(UpdateOutcome last) {
            checkCall();
            switch (last) {
                case UpdateOutcome.Durable durable ->
                        assertThat(durable.change()).isEqualTo(merged);
                case UpdateOutcome.Failed _ -> {}
                case UpdateOutcome.Refused _, UpdateOutcome.Rejected _ ->
                        assertThat(merged).as("what was merged of a refused update").isNull();
            }
            outcome = last;
        }

        private void checkCall() {
            assertThat(harness.isOnMailbox()).as("on the mailbox").isTrue();
            assertThat(insideUpdate).as("inside update()").isFalse();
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

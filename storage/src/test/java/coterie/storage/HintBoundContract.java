package coterie.storage;

import static coterie.storage.EngineHarness.PARTITIONER;
import static coterie.storage.EngineProbe.LIMITS;
import static coterie.storage.EngineProbe.delete;
import static coterie.storage.EngineProbe.key;
import static coterie.storage.EngineProbe.value;
import static coterie.storage.EngineProbe.write;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.EngineHarness.Bounds;
import coterie.storage.row.Hint;
import coterie.storage.row.PendingRepair;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.HintScan;
import coterie.storage.scan.Page;
import coterie.storage.update.Change;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.ExpectedVersion;
import coterie.storage.update.RemoveDeliveredHint;
import coterie.storage.update.Slot;
import coterie.storage.update.StoreHint;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Contract tests for the size limits and paging of hints, which every {@link StorageEngine} must
 * pass. A <em>quorum hint</em> is one that counts towards a write's W.
 */
public abstract class HintBoundContract {

    private static final Key KEY = key("k");
    private static final NodeId N2 = new NodeId("n2");
    private static final NodeId N3 = new NodeId("n3");
    private static final Slot.Hint HINT = new Slot.Hint(N2, KEY);
    private static final UpdateOutcome FULL = new UpdateOutcome.Rejected(UpdateOutcome.Cause.FULL);

    private EngineHarness harness;
    private EngineProbe probe;

    /** Creates and opens an empty shard. */
    protected abstract EngineHarness open(Bounds bounds);

    @BeforeEach
    void openEngine() {
        reopen(Bounds.GENEROUS);
    }

    private void reopen(Bounds bounds) {
        harness = open(bounds);
        probe = new EngineProbe(harness);
    }

    private void reopenWithHintBytes(long bytes) {
        harness.close();
        reopen(new Bounds(4_096, Bounds.GENEROUS.capacityBytes(), bytes));
    }

    @AfterEach
    void close() {
        harness.close();
    }

    private static Siblings peerSiblings(long incarnation, String text) {
        Dot dot = new Dot(new Actor(incarnation, 1), 1);
        return Siblings.of(
                CausalContext.EMPTY.withAllUpTo(dot),
                List.of(new Sibling(dot, 1_000, value(text))));
    }

    private static StoreHint smallHint(long incarnation, boolean countsTowardsQuorum) {
        return new StoreHint(
                new ReplicatedRecord(peerSiblings(incarnation, "v" + incarnation), 3),
                countsTowardsQuorum);
    }

    private static StoreHint largeHint(long incarnation, boolean countsTowardsQuorum) {
        Siblings siblings = peerSiblings(incarnation, "x".repeat(1_000));
        return new StoreHint(new ReplicatedRecord(siblings, 3), countsTowardsQuorum);
    }

    private static PendingRepair missedHintRepair(NodeId target) {
        return new PendingRepair(PARTITIONER.of(KEY), target, PendingRepair.Reason.MISSED_HINT);
    }

    private Hint onlyHint() {
        List<HintScan.Entry> hints = probe.hints(N2);
        assertThat(hints).extracting(HintScan.Entry::key).containsExactly(KEY);
        return hints.getFirst().hint();
    }

    @Test
    void quorumHintOverTheLimitIsRejectedAndExistingHintIsKept() {
        reopenWithHintBytes(2_000);
        probe.apply(HINT, largeHint(7, true));
        Hint existingHint = onlyHint();
        assertThat(probe.awaitOutcome(probe.send(HINT, largeHint(8, true)))).isEqualTo(FULL);
        assertThat(
                        probe.awaitOutcome(
                                probe.send(
                                        HINT,
                                        new CoordinatedWrite(
                                                CausalContext.EMPTY,
                                                value("x".repeat(1_000)),
                                                0,
                                                3,
                                                LIMITS))))
                .isEqualTo(FULL);

        assertThat(onlyHint()).isEqualTo(existingHint);
        assertThat(harness.engine().pendingRepairs()).isEmpty();
        assertThat(probe.apply(new Slot.Hint(N3, KEY), largeHint(8, true)))
                .as("another target's hint")
                .isInstanceOf(Change.Store.class);
        probe.apply(HINT, new RemoveDeliveredHint(ExpectedVersion.of(KEY, existingHint.record())));
        assertThat(probe.apply(HINT, largeHint(8, true))).isInstanceOf(Change.Store.class);
    }

    @Test
    void nonQuorumHintOverTheLimitIsDroppedAndRepairIsScheduled() {
        reopenWithHintBytes(2_000);
        probe.apply(HINT, largeHint(7, true));
        Hint existingHint = onlyHint();

        assertThat(probe.apply(HINT, largeHint(8, false))).isEqualTo(Change.HintDropped.DROPPED);
        assertThat(onlyHint()).isEqualTo(existingHint);
        harness.crash();
        assertThat(harness.engine().pendingRepairs()).containsOnlyKeys(missedHintRepair(N2));
    }

    @Test
    void writeIsStoredAndRepairIsScheduledWhenItsHintExceedsTheLimit() {
        reopenWithHintBytes(2_000);
        Key otherKey = key("other");
        probe.apply(new Slot.Hint(N2, otherKey), largeHint(7, true));
        StoredRecord localRecord =
                probe.awaitStored(probe.sendWriteWithHints(KEY, "x".repeat(1_000), N2, N3));

        assertThat(probe.hints(N2)).extracting(HintScan.Entry::key).containsExactly(otherKey);
        assertThat(probe.hints(N3)).hasSize(1);
        harness.crash();
        assertThat(harness.engine().pendingRepairs()).containsOnlyKeys(missedHintRepair(N2));
        assertThat(probe.readExisting(KEY)).isEqualTo(localRecord);
    }

    @Test
    void aHintThatShrinksIsNeverRejected() {
        reopenWithHintBytes(1_500);
        Change stored = probe.apply(HINT, largeHint(7, true));
        CausalContext context = ((Change.Store) stored).record().siblings().context();
        assertThat(probe.apply(HINT, write(context, "short"))).isInstanceOf(Change.Store.class);
    }

    @Test
    void hintsAreReadOldestFirstInPagesBoundedInNumberAndBytes() {
        List<Key> keys = new ArrayList<>();
        List<EngineProbe.RecordingListener> listeners = new ArrayList<>();
        harness.withWriterBlocked(() -> {
            for (int i = 0; i < 25; i++) {
                keys.add(key("key" + i));
                listeners.add(
                        probe.send(new Slot.Hint(N2, keys.getLast()), largeHint(7 + i, true)));
                listeners.add(probe.send(new Slot.Hint(N3, keys.getLast()), smallHint(7, true)));
            }
        });
        listeners.forEach(probe::awaitOutcome);

        assertThat(probe.hints(N2, 4, 1 << 20)).extracting(HintScan.Entry::key).isEqualTo(keys);
        assertThat(probe.hints(N2, 100, 1)).extracting(HintScan.Entry::key).isEqualTo(keys);
        assertThat(probe.hints(N2))
                .isSortedAccordingTo((first, second) ->
                        Long.compare(first.hint().order(), second.hint().order()));
        List<Page<HintScan.Entry, Long>> page = new ArrayList<>();
        harness.engine().scan(new HintScan(N2, 0, 100, 3_000), page::add);
        harness.runUntil(() -> !page.isEmpty());
        assertThat(page.getFirst().entries()).hasSize(3);
        assertThat(probe.hints(new NodeId("n"))).isEmpty();
        assertThat(probe.hints(new NodeId("n22"))).isEmpty();
    }

    @Test
    void fullDiskRejectsNewHintsButAllowsRemovalsAndTombstoneHints() {
        harness.close();
        reopen(new Bounds(64, 1 << 20, 64L << 20));
        int storedCount = 0;
        UpdateOutcome outcome = probe.awaitOutcome(probe.send(slot(0), hugeHint()));
        while (outcome instanceof UpdateOutcome.Durable && storedCount < 10_000) {
            storedCount++;
            outcome = probe.awaitOutcome(probe.send(slot(storedCount), hugeHint()));
        }
        assertThat(outcome).isEqualTo(FULL);
        assertThat(storedCount).isGreaterThan(10);
        HintScan.Entry first = probe.hints(N2, 1, 1).getFirst();
        assertThat(
                        probe.apply(
                                slot(0),
                                new RemoveDeliveredHint(
                                        ExpectedVersion.of(first.key(), first.hint().record()))))
                .isEqualTo(Change.Remove.REMOVE);
        probe.apply(slot(0), new StoreHint(new ReplicatedRecord(tombstoneSiblings(), 3), true));
    }

    private Siblings tombstoneSiblings() {
        return probe.store(KEY, delete()).siblings();
    }

    private static Slot.Hint slot(int number) {
        return new Slot.Hint(N2, key("k" + number));
    }

    private static StoreHint hugeHint() {
        Dot dot = new Dot(new Actor(7, 1), 1);
        Content content = new Content("text/plain", new byte[16_384]);
        Siblings siblings =
                Siblings.of(
                        CausalContext.EMPTY.withAllUpTo(dot),
                        List.of(new Sibling(dot, 0, content)));
        return new StoreHint(new ReplicatedRecord(siblings, 3), true);
    }
}

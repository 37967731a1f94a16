package coterie.storage;

import static coterie.storage.EngineProbe.LIMITS;
import static coterie.storage.EngineProbe.delete;
import static coterie.storage.EngineProbe.key;
import static coterie.storage.EngineProbe.value;
import static coterie.storage.EngineProbe.write;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.ring.Key;
import coterie.storage.EngineHarness.Bounds;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.row.StoredRecord;
import coterie.storage.update.Change;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.Merge;
import coterie.storage.update.SiblingLimits;
import coterie.storage.update.Slot;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Contract tests for updates, restarts and resource limits, which every {@link StorageEngine} must
 * pass.
 */
public abstract class StorageEngineContract {

    private static final Key KEY = key("k");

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

    @AfterEach
    void close() {
        harness.close();
    }

    private static Siblings peerSiblings(long incarnation, long counter, String text) {
        Dot dot = new Dot(new Actor(incarnation, counter), counter);
        return Siblings.of(
                CausalContext.EMPTY.withAllUpTo(dot),
                List.of(new Sibling(dot, 1_000, value(text))));
    }

    private static Merge merge(Siblings siblings) {
        return new Merge(new ReplicatedRecord(siblings, 3), false);
    }

    private static Dot dotOf(StoredRecord record) {
        assertThat(record.siblings().values()).hasSize(1);
        return record.siblings().values().getFirst().dot();
    }

    @Test
    void unwrittenKeyIsMissing() {
        assertThat(probe.read(KEY)).isEqualTo(RecordLookup.Missing.MISSING);
    }

    @Test
    void readReturnsTheAcknowledgedRecord() {
        StoredRecord stored = probe.store(KEY, write(null, "v"));

        assertThat(probe.readExisting(KEY)).isEqualTo(stored);
        assertThat(stored.siblings().values())
                .extracting(Sibling::value)
                .containsExactly(value("v"));
        assertThat(stored.verified()).isTrue();
    }

    @Test
    void updatesInOneBatchAreAppliedInOrder() {
        List<EngineProbe.RecordingListener> listeners = new ArrayList<>();
        harness.withWriterBlocked(() -> {
            for (int i = 0; i < 20; i++) {
                listeners.add(probe.send(KEY, write(CausalContext.EMPTY, "v" + i)));
            }
        });
        listeners.forEach(probe::awaitOutcome);

        List<Sibling> siblings = probe.siblings(KEY).values();
        assertThat(siblings).hasSize(20);
        List<Sibling> byCounter =
                siblings.stream()
                        .sorted(Comparator.comparingLong(sibling -> sibling.dot().counter()))
                        .toList();
        for (int i = 0; i < 20; i++) {
            assertThat(byCounter.get(i).value()).isEqualTo(value("v" + i));
        }
    }

    @Test
    void blindWriteAddsASiblingAndWriteWithFullContextReplacesBoth() {
        probe.store(KEY, write(null, "one"));
        StoredRecord withTwoSiblings = probe.store(KEY, write(null, "two"));
        assertThat(withTwoSiblings.siblings().values()).hasSize(2);

        StoredRecord resolved =
                probe.store(KEY, write(withTwoSiblings.siblings().context(), "three"));
        assertThat(resolved.siblings().values())
                .extracting(Sibling::value)
                .containsExactly(value("three"));
    }

    @Test
    void updateIsDroppedWhenItsCallerStoppedWaiting() {
        assertThat(probe.awaitOutcome(probe.send(KEY, write(null, "v"), () -> false)))
                .isEqualTo(new UpdateOutcome.Rejected(UpdateOutcome.Cause.EXPIRED));
        assertThat(probe.read(KEY)).isEqualTo(RecordLookup.Missing.MISSING);
    }

    @Test
    void allAbandonedUpdatesOfAKeyAreDroppedWithoutTheWriter() {
        AtomicBoolean isWaiting = new AtomicBoolean();
        List<EngineProbe.RecordingListener> listeners = new ArrayList<>();
        harness.withWriterBlocked(() -> {
            listeners.add(probe.send(KEY, write(null, "older"), isWaiting::get));
            listeners.add(probe.send(KEY, write(null, "awaited")));
            listeners.add(probe.send(KEY, write(null, "newer"), isWaiting::get));
            harness.engine().dropAbandonedUpdates(KEY);
            // The writer would now apply whatever is still queued.
            isWaiting.set(true);
        });

        assertThat(listeners)
                .map(listener -> probe.awaitOutcome(listener) instanceof UpdateOutcome.Durable)
                .containsExactly(false, true, false);
    }

    @Test
    void aRejectedWriteChangesNothing() {
        SiblingLimits oneSiblingLimit = new SiblingLimits(1, 10);
        StoredRecord stored = probe.store(KEY, write(null, "v"));

        assertThat(probe.update(KEY, new CoordinatedWrite(null, value("w"), 0, 3, oneSiblingLimit)))
                .isEqualTo(new UpdateOutcome.InvalidWrite(new Change.TooManySiblings(1)));
        CausalContext fullContext = stored.siblings().context();
        assertThat(
                        probe.update(
                                KEY,
                                new CoordinatedWrite(
                                        fullContext, value("eleven bytes"), 0, 3, oneSiblingLimit)))
                .isEqualTo(new UpdateOutcome.InvalidWrite(new Change.SiblingsTooLarge(10)));
        assertThat(probe.readExisting(KEY)).isEqualTo(stored);
    }

    @Test
    void multiKeyCommitIsAtomic() {
        List<Slot> slots =
                List.of(new Slot.LocalReplica(key("one")), new Slot.LocalReplica(key("two")));
        List<CoordinatedWrite> writes = List.of(write(null, "v"), write(null, "w"));
        probe.sendAsOneCommit(slots, writes).forEach(probe::awaitStored);
        SiblingLimits oneSiblingLimit = new SiblingLimits(1, 10);
        List<CoordinatedWrite> secondWrites =
                List.of(
                        write(null, "x"),
                        new CoordinatedWrite(null, value("y"), 0, 3, oneSiblingLimit));

        assertThat(probe.sendAsOneCommit(slots, secondWrites))
                .extracting(probe::awaitOutcome)
                .containsOnly(new UpdateOutcome.InvalidWrite(new Change.TooManySiblings(1)));
        harness.crash();
        assertThat(probe.siblings(key("one")).values())
                .extracting(Sibling::value)
                .containsExactly(value("v"));
        assertThat(probe.siblings(key("two")).values())
                .extracting(Sibling::value)
                .containsExactly(value("w"));
        assertThatThrownBy(() ->
                        probe.sendAsOneCommit(
                                List.of(slots.getFirst(), slots.getFirst()), secondWrites))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void contextWithAnUnissuedDotIsRejected() {
        Dot dot = dotOf(probe.store(KEY, write(null, "v")));
        CausalContext unissuedContext =
                CausalContext.EMPTY.withAllUpTo(new Dot(dot.actor(), dot.counter() + 1_000));

        UpdateOutcome outcome = probe.update(KEY, write(unissuedContext, "w"));
        assertThat(outcome).isInstanceOf(UpdateOutcome.InvalidWrite.class);
        assertThat(((UpdateOutcome.InvalidWrite) outcome).reason())
                .isInstanceOf(Change.UnissuedDot.class);
    }

    @Test
    void redundantMergeSucceedsWithoutChangingTheRecord() {
        Siblings peerSiblings = peerSiblings(7, 5, "v");
        StoredRecord stored = probe.store(KEY, merge(peerSiblings));

        assertThat(probe.update(KEY, merge(peerSiblings)))
                .isEqualTo(new UpdateOutcome.Durable(new Change.Unchanged(stored)));
    }

    @Test
    void contradictoryMergeIsRejectedWithoutAffectingOtherUpdates() {
        probe.store(KEY, merge(peerSiblings(7, 5, "v")));
        List<EngineProbe.RecordingListener> listeners = new ArrayList<>();
        harness.withWriterBlocked(() -> {
            listeners.add(probe.send(key("before"), write(null, "a")));
            listeners.add(probe.send(KEY, merge(peerSiblings(7, 5, "forged"))));
            listeners.add(probe.send(key("after"), write(null, "b")));
        });

        assertThat(probe.awaitOutcome(listeners.get(0))).isInstanceOf(UpdateOutcome.Durable.class);
        assertThat(probe.awaitOutcome(listeners.get(1)))
                .isEqualTo(new UpdateOutcome.Rejected(UpdateOutcome.Cause.DIVERGED));
        assertThat(probe.awaitOutcome(listeners.get(2))).isInstanceOf(UpdateOutcome.Durable.class);
        assertThat(probe.siblings(KEY)).isEqualTo(peerSiblings(7, 5, "v"));
        assertThat(harness.engine().statistics().divergedUpdates()).isEqualTo(1);
    }

    @Test
    void recordKeepsTheLargestReplicaCount() {
        probe.store(KEY, new CoordinatedWrite(null, value("v"), 0, 5, LIMITS));
        assertThat(probe.store(KEY, write(null, "w")).replicaCount()).isEqualTo(5);
        assertThat(
                        probe.store(
                                        KEY,
                                        new Merge(
                                                new ReplicatedRecord(peerSiblings(7, 5, "x"), 9),
                                                false))
                                .replicaCount())
                .isEqualTo(9);
    }

    @Test
    void aCleanRestartKeepsRecordsIncarnationAndSequence() {
        long incarnation = harness.engine().incarnation();
        StoredRecord stored = probe.store(KEY, write(null, "v"));
        Dot last = dotOf(probe.store(key("other"), write(null, "w")));

        harness.restart();
        harness.engine().keepIncarnation();

        assertThat(harness.engine().incarnation()).isEqualTo(incarnation);
        assertThat(probe.readExisting(KEY)).isEqualTo(stored);
        Dot next = dotOf(probe.store(KEY, write(stored.siblings().context(), "x")));
        assertThat(next.actor()).isEqualTo(dotOf(stored).actor());
        assertThat(next.counter()).isGreaterThan(last.counter());
    }

    /**
     * The directory may have been restored from an older copy, so the old incarnation could reissue
     * dots.
     */
    @Test
    void firstWriteAfterRestartRenewsTheIncarnationUnlessItWasKept() {
        StoredRecord stored = probe.store(KEY, write(null, "v"));
        harness.restart();

        Dot next = dotOf(probe.store(KEY, write(stored.siblings().context(), "w")));
        harness.engine().keepIncarnation();
        Dot later = dotOf(probe.store(key("other"), write(null, "x")));

        assertThat(next.actor().incarnation())
                .isNotEqualTo(dotOf(stored).actor().incarnation())
                .isEqualTo(harness.engine().incarnation())
                .isEqualTo(later.actor().incarnation());
    }

    @Test
    void crashKeepsAcknowledgedWritesAndRenewsTheIncarnation() {
        long incarnation = harness.engine().incarnation();
        StoredRecord stored = probe.store(KEY, write(null, "v"));

        harness.crash();

        long renewed = harness.engine().incarnation();
        assertThat(renewed).isNotEqualTo(incarnation);
        assertThat(probe.readExisting(KEY)).isEqualTo(stored);
        Dot next = dotOf(probe.store(KEY, write(stored.siblings().context(), "w")));
        assertThat(next.actor()).isEqualTo(new Actor(renewed, next.counter()));
        harness.crash();
        assertThat(harness.engine().incarnation()).isNotIn(incarnation, renewed);
    }

    @Test
    void aCrashAfterACleanRestartRenewsTheIncarnationToo() {
        harness.restart();
        long incarnation = harness.engine().incarnation();
        harness.crash();
        assertThat(harness.engine().incarnation()).isNotEqualTo(incarnation);
    }

    @Test
    void mergingALocalDotThatTheShardLostDurablyRenewsTheIncarnation() {
        long incarnation = harness.engine().incarnation();
        StoredRecord before = probe.store(key("other"), write(null, "v"));

        probe.store(
                KEY,
                merge(
                        peerSiblings(
                                incarnation, 1_000_000, "lost when the directory was restored")));

        long renewed = harness.engine().incarnation();
        assertThat(renewed).isNotEqualTo(incarnation);
        Dot next = dotOf(probe.store(key("other"), write(before.siblings().context(), "w")));
        assertThat(next.actor().incarnation()).isEqualTo(renewed);
        harness.restart();
        assertThat(harness.engine().incarnation()).isEqualTo(renewed);
    }

    @Test
    void dotCountersAreUniqueAcrossKeys() {
        List<EngineProbe.RecordingListener> listeners = new ArrayList<>();
        harness.withWriterBlocked(() -> {
            for (int i = 0; i < 100; i++) {
                listeners.add(probe.send(key("k" + i % 10), write(CausalContext.EMPTY, "v" + i)));
            }
        });
        listeners.forEach(probe::awaitOutcome);

        List<Long> counters = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            probe.siblings(key("k" + i))
                    .values()
                    .forEach(sibling -> counters.add(sibling.dot().counter()));
        }
        assertThat(counters).hasSize(100).doesNotHaveDuplicates();
    }

    @Test
    void updatesBeyondTheQueueLimitAreRejectedAsOverloaded() {
        harness.close();
        reopen(new Bounds(8, Bounds.GENEROUS.capacityBytes(), Bounds.GENEROUS.hintBytes()));
        List<EngineProbe.RecordingListener> listeners = new ArrayList<>();
        harness.withWriterBlocked(() -> {
            for (int i = 0; i < 20; i++) {
                listeners.add(probe.send(key("k" + i), write(null, "v")));
            }
        });

        for (int i = 0; i < 20; i++) {
            UpdateOutcome outcome = probe.awaitOutcome(listeners.get(i));
            if (i < 8) {
                assertThat(outcome).as("update %d", i).isInstanceOf(UpdateOutcome.Durable.class);
            } else {
                assertThat(outcome)
                        .as("update %d", i)
                        .isEqualTo(new UpdateOutcome.Rejected(UpdateOutcome.Cause.OVERLOADED));
                assertThat(probe.read(key("k" + i))).isEqualTo(RecordLookup.Missing.MISSING);
            }
        }
        probe.store(KEY, write(null, "after the overload"));
    }

    @Test
    void fullDiskRejectsWritesButAllowsReadsAndDeletes() {
        harness.close();
        reopen(new Bounds(64, 1 << 20, Bounds.GENEROUS.hintBytes()));
        int written = 0;
        UpdateOutcome outcome = probe.update(key("k0"), largeWrite());
        while (outcome instanceof UpdateOutcome.Durable && written < 10_000) {
            written++;
            outcome = probe.update(key("k" + written), largeWrite());
        }
        assertThat(outcome).isEqualTo(new UpdateOutcome.Rejected(UpdateOutcome.Cause.FULL));
        assertThat(written).isGreaterThan(10);
        assertThat(harness.engine().statistics().full()).isTrue();
        assertThat(probe.read(key("k" + written))).isEqualTo(RecordLookup.Missing.MISSING);

        assertThat(probe.readExisting(key("k3")).siblings().values()).hasSize(1);
        for (int i = 0; i < 5; i++) {
            assertThat(probe.store(key("k" + i), delete()).siblings().isAbsent()).isTrue();
        }

        harness.expandDisk();
        probe.store(KEY, largeWrite());
        assertThat(harness.engine().statistics().full()).isFalse();
        assertThat(probe.readExisting(key("k5")).siblings().values()).hasSize(1);
    }

    private static CoordinatedWrite largeWrite() {
        return new CoordinatedWrite(
                null, new Content("text/plain", new byte[16_384]), 0, 3, LIMITS);
    }

    @Test
    void closeCompletesQueuedUpdatesAndRejectsLaterOnes() {
        List<EngineProbe.RecordingListener> listeners = new ArrayList<>();
        List<Boolean> closed = new ArrayList<>();
        List<Long> completedBefore = new ArrayList<>();
        harness.withWriterBlocked(() -> {
            for (int i = 0; i < 5; i++) {
                listeners.add(probe.send(key("k" + i), write(null, "v")));
            }
            harness.engine()
                    .close(() -> {
                        closed.add(harness.isOnMailbox());
                        completedBefore.add(
                                listeners.stream()
                                        .filter(EngineProbe.RecordingListener::isCompleted)
                                        .count());
                    });
        });
        EngineProbe.RecordingListener late = probe.send(key("late"), write(null, "v"));

        harness.runUntil(() -> !closed.isEmpty());
        assertThat(closed).containsExactly(true);
        assertThat(completedBefore).containsExactly(5L);
        listeners.forEach(listener ->
                assertThat(listener.outcome()).isInstanceOf(UpdateOutcome.Durable.class));
        assertThat(probe.awaitOutcome(late))
                .isEqualTo(new UpdateOutcome.Rejected(UpdateOutcome.Cause.CLOSED));
    }

    @Test
    void statisticsCountKeysUpdatesAndReads() {
        probe.store(KEY, write(null, "v"));
        probe.store(KEY, write(null, "w"));
        probe.store(key("other"), delete());
        probe.read(KEY);

        StorageStatistics statistics = harness.engine().statistics();
        assertThat(statistics.keys()).isEqualTo(2);
        assertThat(statistics.updates()).isEqualTo(3);
        assertThat(statistics.commits()).isBetween(1L, 3L);
        assertThat(statistics.reads()).isEqualTo(1);
        assertThat(statistics.usedBytes()).isPositive();
        assertThat(statistics.queuedUpdates()).isZero();
        assertThat(statistics.corruptRecords()).isZero();
        assertThat(statistics.full()).isFalse();
    }
}

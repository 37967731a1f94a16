package coterie.storage;

import static coterie.storage.EngineHarness.PARTITIONER;
import static coterie.storage.EngineProbe.key;
import static coterie.storage.EngineProbe.value;
import static coterie.storage.EngineProbe.write;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.EngineHarness.Bounds;
import coterie.storage.row.Hint;
import coterie.storage.row.PendingRepair;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.HintScan;
import coterie.storage.update.Change;
import coterie.storage.update.ExpectedVersion;
import coterie.storage.update.ExpireHint;
import coterie.storage.update.MarkHintExpirable;
import coterie.storage.update.Merge;
import coterie.storage.update.RemoveDeliveredHint;
import coterie.storage.update.Slot;
import coterie.storage.update.StoreHint;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Contract tests for storing hints, which every {@link StorageEngine} must pass. A <em>quorum
 * hint</em>, or <em>counted</em> hint, is one that counts towards a write's W.
 */
public abstract class HintContract {

    private static final Key KEY = key("k");
    private static final NodeId N2 = new NodeId("n2");
    private static final NodeId N3 = new NodeId("n3");
    private static final Slot.Hint HINT = new Slot.Hint(N2, KEY);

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

    private static Siblings peerSiblings(long incarnation, String text) {
        Dot dot = new Dot(new Actor(incarnation, 1), 1);
        return Siblings.of(
                CausalContext.EMPTY.withAllUpTo(dot),
                List.of(new Sibling(dot, 1_000, value(text))));
    }

    private static StoreHint storeHint(long incarnation, boolean countsTowardsQuorum) {
        return new StoreHint(
                new ReplicatedRecord(peerSiblings(incarnation, "v" + incarnation), 3),
                countsTowardsQuorum);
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
    void mergedHintKeepsItsCreationTimeAndOrder() {
        harness.setWallMillis(1_000);
        probe.apply(HINT, storeHint(7, false));
        Hint first = onlyHint();
        harness.setWallMillis(2_000);
        probe.apply(new Slot.Hint(N2, key("other")), storeHint(7, false));
        probe.apply(HINT, storeHint(8, false));

        List<HintScan.Entry> hints = probe.hints(N2);
        assertThat(hints).extracting(HintScan.Entry::key).containsExactly(KEY, key("other"));
        Hint merged = hints.getFirst().hint();
        assertThat(merged.record().siblings().values()).hasSize(2);
        assertThat(merged.createdAtMillis()).isEqualTo(1_000);
        assertThat(merged.order()).isEqualTo(first.order());
        assertThat(probe.read(KEY)).isEqualTo(RecordLookup.Missing.MISSING);
    }

    @Test
    void quorumHintStaysCountedUntilItsCurrentVersionIsMarkedExpirable() {
        probe.apply(HINT, storeHint(7, false));
        assertThat(onlyHint().countsTowardsQuorum()).isFalse();
        assertThat(probe.apply(HINT, storeHint(7, true))).isInstanceOf(Change.Unchanged.class);
        assertThat(onlyHint().countsTowardsQuorum()).isTrue();
        ExpectedVersion before = ExpectedVersion.of(KEY, onlyHint().record());
        probe.apply(HINT, storeHint(8, false));
        assertThat(onlyHint().countsTowardsQuorum()).isTrue();

        assertThat(probe.apply(HINT, new MarkHintExpirable(before)))
                .isEqualTo(Change.VersionMismatch.VERSION_MISMATCH);
        assertThat(onlyHint().countsTowardsQuorum()).isTrue();
        probe.apply(HINT, new MarkHintExpirable(ExpectedVersion.of(KEY, onlyHint().record())));
        harness.restart();
        assertThat(onlyHint().countsTowardsQuorum()).isFalse();
    }

    @Test
    void hintDoesNotExpireIfItHasSinceCountedTowardsAQuorum() {
        probe.apply(HINT, storeHint(7, false));
        ExpireHint expire = new ExpireHint(ExpectedVersion.of(KEY, onlyHint().record()));
        probe.apply(HINT, storeHint(7, true));
        probe.apply(HINT, expire);
        assertThat(onlyHint().countsTowardsQuorum()).isTrue();

        probe.apply(HINT, new MarkHintExpirable(expire.expected()));
        probe.apply(HINT, expire);
        assertThat(probe.hints(N2)).isEmpty();
    }

    @Test
    void writeCoordinatedByAFallbackIsStoredAsAQuorumHint() {
        StoredRecord first = ((Change.Store) probe.apply(HINT, write(null, "one"))).record();
        assertThat(onlyHint().countsTowardsQuorum()).isTrue();
        assertThat(onlyHint().record()).isEqualTo(first);
        StoredRecord second =
                ((Change.Store) probe.apply(HINT, write(first.siblings().context(), "two")))
                        .record();
        assertThat(second.siblings().values()).hasSize(1);
        assertThat(second.actor()).isEqualTo(first.actor());
        assertThat(probe.read(KEY)).isEqualTo(RecordLookup.Missing.MISSING);
    }

    @Test
    void aDeliveredHintIsRemovedOnlyIfUnchanged() {
        probe.apply(HINT, storeHint(7, true));
        ExpectedVersion sentVersion = ExpectedVersion.of(KEY, onlyHint().record());
        probe.apply(HINT, storeHint(8, false));

        assertThat(probe.apply(HINT, new RemoveDeliveredHint(sentVersion)))
                .isEqualTo(Change.VersionMismatch.VERSION_MISMATCH);
        ExpectedVersion currentVersion = ExpectedVersion.of(KEY, onlyHint().record());
        assertThat(probe.apply(HINT, new RemoveDeliveredHint(currentVersion)))
                .isEqualTo(Change.Remove.REMOVE);
        assertThat(probe.hints(N2)).isEmpty();
        assertThat(probe.apply(HINT, new RemoveDeliveredHint(currentVersion)))
                .isEqualTo(Change.Remove.REMOVE);
        harness.crash();
        assertThat(probe.hints(N2)).isEmpty();
        assertThat(harness.engine().hintBacklogs()).isEmpty();
        assertThat(harness.engine().pendingRepairs()).isEmpty();
    }

    @Test
    void hintRecreatedAfterDeliveryGetsANewActorAndOrder() {
        probe.apply(HINT, write(null, "one"));
        Hint first = onlyHint();
        List<EngineProbe.RecordingListener> listeners = new ArrayList<>();
        harness.withWriterBlocked(() -> {
            listeners.add(
                    probe.send(
                            HINT,
                            new RemoveDeliveredHint(ExpectedVersion.of(KEY, first.record()))));
            listeners.add(probe.send(HINT, write(null, "two")));
        });
        listeners.forEach(probe::awaitOutcome);

        Hint second = onlyHint();
        assertThat(second.record().actor()).isNotEqualTo(first.record().actor());
        assertThat(second.order()).isGreaterThan(first.order());
        assertThat(second.record().siblings().values()).hasSize(1);
    }

    @Test
    void writeStoresHintsInTheSameCommitWithoutCopyingItsActor() {
        StoredRecord localRecord = probe.awaitStored(probe.sendWriteWithHints(KEY, "v", N2, N3));

        for (NodeId target : List.of(N2, N3)) {
            Hint hint = probe.hints(target).getFirst().hint();
            assertThat(hint.record().siblings()).isEqualTo(localRecord.siblings());
            assertThat(hint.record().actor()).isNull();
            assertThat(hint.countsTowardsQuorum()).isFalse();
        }
        harness.crash();
        assertThat(probe.readExisting(KEY)).isEqualTo(localRecord);
        assertThat(onlyHint().record().siblings()).isEqualTo(localRecord.siblings());

        StoredRecord updatedRecord = probe.awaitStored(probe.sendWriteWithHints(KEY, "w", N2));
        assertThat(onlyHint().record().siblings()).isEqualTo(updatedRecord.siblings());
        StoredRecord coordinated =
                ((Change.Store) probe.apply(HINT, write(CausalContext.EMPTY, "x"))).record();
        assertThat(coordinated.actor()).isNotNull().isNotEqualTo(updatedRecord.actor());
    }

    @Test
    void quorumHintStaysCountedWhenALocalWriteIsMergedIntoIt() {
        probe.apply(HINT, storeHint(7, true));
        probe.awaitStored(probe.sendWriteWithHints(KEY, "v", N2));
        assertThat(onlyHint().countsTowardsQuorum()).isTrue();
        assertThat(onlyHint().record().siblings().values()).hasSize(2);
        assertThat(probe.siblings(KEY).values()).hasSize(1);
    }

    @Test
    void hintStatisticsPerTargetSurviveRestart() {
        harness.setWallMillis(1_000);
        probe.apply(HINT, storeHint(7, true));
        harness.setWallMillis(2_000);
        probe.apply(new Slot.Hint(N2, key("other")), storeHint(7, false));
        probe.apply(new Slot.Hint(N3, KEY), storeHint(7, false));
        Hint oldest = probe.hints(N2).getFirst().hint();

        List<HintBacklog> counts = harness.engine().hintBacklogs();
        assertThat(counts).extracting(HintBacklog::target).containsExactly(N2, N3);
        assertThat(counts).extracting(HintBacklog::hints).containsExactly(2L, 1L);
        assertThat(counts)
                .extracting(HintBacklog::oldestCreatedAtMillis)
                .containsExactly(1_000L, 2_000L);
        long bytes = counts.stream().mapToLong(HintBacklog::bytes).sum();
        assertThat(harness.engine().statistics().hints()).isEqualTo(3);
        assertThat(harness.engine().statistics().hintBytes()).isEqualTo(bytes).isPositive();
        harness.crash();
        assertThat(harness.engine().hintBacklogs()).isEqualTo(counts);

        probe.apply(HINT, new RemoveDeliveredHint(ExpectedVersion.of(KEY, oldest.record())));
        HintBacklog remaining = harness.engine().hintBacklogs().getFirst();
        assertThat(remaining.hints()).isEqualTo(1);
        assertThat(remaining.oldestCreatedAtMillis()).isEqualTo(2_000);
        harness.restart();
        assertThat(harness.engine().hintBacklogs().getFirst()).isEqualTo(remaining);
    }

    @Test
    void readWithHintsMergesTheRecordAndAllHints() {
        assertThat(probe.readWithHints(KEY)).isEqualTo(RecordLookup.Missing.MISSING);
        probe.apply(HINT, storeHint(7, true));
        probe.apply(new Slot.Hint(N3, KEY), storeHint(8, true));
        RecordLookup mergedLookup = probe.readWithHints(KEY);
        assertThat(mergedLookup.siblings().values()).hasSize(2);
        assertThat(mergedLookup.verified()).isTrue();

        StoredRecord localRecord = probe.store(KEY, write(null, "local"));
        assertThat(probe.readWithHints(KEY).siblings().values()).hasSize(3);
        assertThat(probe.readExisting(KEY)).isEqualTo(localRecord);
        assertThat(probe.readWithHints(key("other"))).isEqualTo(RecordLookup.Missing.MISSING);
        harness.corruptRecord(KEY);
        assertThat(probe.readWithHints(KEY).siblings().values()).hasSize(2);
        assertThat(probe.readWithHints(KEY).verified()).isFalse();
    }

    @Test
    void hintThatContradictsTheRecordIsReportedAndMakesReadsUnverified() {
        probe.store(KEY, new Merge(new ReplicatedRecord(peerSiblings(7, "one"), 3), false));
        probe.apply(HINT, new StoreHint(new ReplicatedRecord(peerSiblings(7, "forged"), 3), true));
        RecordLookup current = probe.readWithHints(KEY);
        assertThat(current.siblings()).isEqualTo(peerSiblings(7, "one"));
        assertThat(current.verified()).isFalse();
        assertThat(harness.engine().statistics().divergedUpdates()).isEqualTo(1);
        assertThat(probe.awaitOutcome(probe.sendWriteWithHints(KEY, "v", N2)))
                .isEqualTo(new UpdateOutcome.Rejected(UpdateOutcome.Cause.DIVERGED));
        assertThat(probe.siblings(KEY)).isEqualTo(peerSiblings(7, "one"));
    }

    @Test
    void corruptHintIsSkippedAndRepairIsScheduled() {
        probe.apply(HINT, storeHint(7, true));
        probe.apply(new Slot.Hint(N2, key("other")), storeHint(8, true));
        harness.corruptHint(N2, KEY);
        assertThat(probe.readWithHints(KEY).verified()).isFalse();

        assertThat(probe.hints(N2)).extracting(HintScan.Entry::key).containsExactly(key("other"));
        harness.runUntil(() -> !harness.engine().pendingRepairs().isEmpty());
        assertThat(harness.engine().pendingRepairs()).containsOnlyKeys(missedHintRepair(N2));
        assertThat(harness.engine().hintBacklogs().getFirst().hints()).isEqualTo(1);
        assertThat(harness.engine().statistics().corruptRecords()).isPositive();
        harness.crash();
        assertThat(harness.engine().hintBacklogs().getFirst().hints()).isEqualTo(1);
        assertThat(probe.hints(N2)).hasSize(1);
        assertThat(probe.readWithHints(KEY)).isEqualTo(RecordLookup.Missing.MISSING);
    }

    @Test
    void newHintReplacesACorruptHintAndRepairIsScheduled() {
        probe.apply(HINT, storeHint(7, true));
        harness.corruptHint(N2, KEY);
        probe.apply(HINT, storeHint(8, false));
        assertThat(harness.engine().pendingRepairs()).containsOnlyKeys(missedHintRepair(N2));

        Hint newHint = onlyHint();
        assertThat(newHint.record().siblings()).isEqualTo(peerSiblings(8, "v8"));
        harness.runUntil(() -> harness.engine().hintBacklogs().getFirst().hints() == 1);
        probe.apply(HINT, new RemoveDeliveredHint(ExpectedVersion.of(KEY, newHint.record())));
        assertThat(harness.engine().hintBacklogs()).isEmpty();
    }

    @Test
    void corruptOrderIndexRowIsRebuiltFromTheHint() {
        probe.apply(new Slot.Hint(N2, key("other")), storeHint(8, true));
        probe.apply(HINT, storeHint(7, true));
        HintBacklog count = harness.engine().hintBacklogs().getFirst();
        HintScan.Entry first = probe.hints(N2).getFirst();
        harness.corruptHintOrderRow(N2, first.hint().order());
        harness.crash();
        assertThat(harness.engine().hintBacklogs().getFirst().hints()).isEqualTo(2);

        assertThat(probe.hints(N2)).extracting(HintScan.Entry::key).containsExactly(KEY);
        harness.runUntil(() -> harness.engine().hintBacklogs().getFirst().equals(count));
        assertThat(probe.hints(N2)).hasSize(2).startsWith(first);
        assertThat(harness.engine().pendingRepairs()).isEmpty();
        probe.apply(
                new Slot.Hint(N2, key("other")),
                new RemoveDeliveredHint(ExpectedVersion.of(key("other"), first.hint().record())));
        assertThat(onlyHint().record().siblings()).isEqualTo(peerSiblings(7, "v7"));
        assertThat(harness.engine().hintBacklogs().getFirst().hints()).isEqualTo(1);
    }

    @Test
    void corruptHintWithCorruptIndexRowIsRemovedAndRepairIsScheduled() {
        probe.apply(HINT, storeHint(7, true));
        harness.corruptHintOrderRow(N2, onlyHint().order());
        harness.corruptHint(N2, KEY);
        harness.crash();
        assertThat(harness.engine().hintBacklogs().getFirst().hints()).isEqualTo(1);

        assertThat(probe.hints(N2)).isEmpty();
        harness.runUntil(() -> harness.engine().hintBacklogs().isEmpty());
        assertThat(harness.engine().pendingRepairs()).containsOnlyKeys(missedHintRepair(N2));
        harness.crash();
        assertThat(harness.engine().hintBacklogs()).isEmpty();
    }

    @Test
    void updateForTheWrongSlotTypeThrows() {
        Merge merge = new Merge(new ReplicatedRecord(peerSiblings(7, "v"), 3), false);
        assertThatThrownBy(() -> probe.send(HINT, merge))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> probe.send(KEY, storeHint(7, true)))
                .isInstanceOf(IllegalArgumentException.class);
    }
}

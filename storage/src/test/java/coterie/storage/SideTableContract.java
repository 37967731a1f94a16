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
import coterie.ring.PartitionId;
import coterie.storage.EngineHarness.Bounds;
import coterie.storage.row.PendingRepair;
import coterie.storage.row.PendingRepair.Reason;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.TombstoneScan;
import coterie.storage.update.Change;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.DropRecord;
import coterie.storage.update.ExpectedVersion;
import coterie.storage.update.Merge;
import coterie.storage.update.Purge;
import coterie.storage.update.Slot;
import coterie.storage.update.StoreHint;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Contract tests for pending repairs, the tombstone index and the data-loss flag, which every
 * {@link StorageEngine} must pass.
 */
public abstract class SideTableContract {

    private static final Key KEY = key("k");
    private static final NodeId PEER = new NodeId("n2");
    private static final PendingRepair MISSED_HINT_REPAIR =
            new PendingRepair(PartitionId.of(1), PEER, Reason.MISSED_HINT);
    private static final PendingRepair DATA_LOSS_REPAIR =
            new PendingRepair(PartitionId.of(0), PEER, Reason.POSSIBLE_DATA_LOSS);

    private EngineHarness harness;
    private EngineProbe probe;

    /** Creates and opens an empty shard. */
    protected abstract EngineHarness open(Bounds bounds);

    @BeforeEach
    void openEngine() {
        harness = open(Bounds.GENEROUS);
        probe = new EngineProbe(harness);
    }

    @AfterEach
    void close() {
        harness.close();
    }

    private long commitOf(PendingRepair pendingRepair) {
        return Objects.requireNonNull(harness.engine().pendingRepairs().get(pendingRepair));
    }

    private ExpectedVersion currentVersion(Key key) {
        return ExpectedVersion.of(key, probe.readExisting(key));
    }

    private TombstoneScan.Entry onlyTombstone(Key key) {
        List<TombstoneScan.Entry> entries = probe.tombstones(PARTITIONER.of(key), 10);
        assertThat(entries).extracting(TombstoneScan.Entry::key).containsExactly(key);
        return entries.getFirst();
    }

    @Test
    void dataLossFlagPersistsUntilAcknowledgedWithItsRepairs() {
        assertThat(harness.engine().mayHaveLostData()).isTrue();
        harness.crash();
        assertThat(harness.engine().mayHaveLostData()).isTrue();
        harness.restart();
        assertThat(harness.engine().mayHaveLostData()).isTrue();

        probe.updatePendingRepairs(
                new PendingRepairChange.AcknowledgeLostWrites(
                        List.of(DATA_LOSS_REPAIR, MISSED_HINT_REPAIR)));

        assertThat(harness.engine().mayHaveLostData()).isFalse();
        harness.crash();
        assertThat(harness.engine().mayHaveLostData()).isFalse();
        assertThat(harness.engine().pendingRepairs().keySet())
                .containsExactly(DATA_LOSS_REPAIR, MISSED_HINT_REPAIR);
    }

    @Test
    void rollbackSetsTheDataLossFlagAndRenewsTheIncarnation() {
        probe.updatePendingRepairs(new PendingRepairChange.AcknowledgeLostWrites(List.of()));
        long incarnation = harness.engine().incarnation();

        probe.updatePendingRepairs(new PendingRepairChange.RecordRollback());

        assertThat(harness.engine().mayHaveLostData()).isTrue();
        assertThat(harness.engine().incarnation()).isNotEqualTo(incarnation);
        harness.crash();
        assertThat(harness.engine().mayHaveLostData()).isTrue();
        probe.updatePendingRepairs(
                new PendingRepairChange.AcknowledgeLostWrites(List.of(DATA_LOSS_REPAIR)));
        assertThat(harness.engine().mayHaveLostData()).isFalse();
    }

    @Test
    void pendingRepairSurvivesACrashUntilMarkedRepaired() {
        probe.updatePendingRepairs(new PendingRepairChange.MarkPending(MISSED_HINT_REPAIR));
        long markedCommit = commitOf(MISSED_HINT_REPAIR);
        harness.crash();
        assertThat(harness.engine().pendingRepairs())
                .containsOnlyKeys(MISSED_HINT_REPAIR)
                .containsEntry(MISSED_HINT_REPAIR, markedCommit);

        probe.updatePendingRepairs(
                new PendingRepairChange.MarkRepaired(MISSED_HINT_REPAIR, markedCommit));
        assertThat(harness.engine().pendingRepairs()).isEmpty();
        harness.restart();
        assertThat(harness.engine().pendingRepairs()).isEmpty();
    }

    @Test
    void repairStaysPendingIfMarkedAgainAfterTheRepairSession() {
        probe.updatePendingRepairs(new PendingRepairChange.MarkPending(MISSED_HINT_REPAIR));
        long repairedCommit = commitOf(MISSED_HINT_REPAIR);
        probe.updatePendingRepairs(new PendingRepairChange.MarkPending(MISSED_HINT_REPAIR));
        long laterCommit = commitOf(MISSED_HINT_REPAIR);
        assertThat(laterCommit).isGreaterThan(repairedCommit);

        probe.updatePendingRepairs(
                new PendingRepairChange.MarkRepaired(MISSED_HINT_REPAIR, repairedCommit));
        assertThat(harness.engine().pendingRepairs())
                .containsEntry(MISSED_HINT_REPAIR, laterCommit);
        probe.updatePendingRepairs(
                new PendingRepairChange.MarkRepaired(MISSED_HINT_REPAIR, laterCommit));
        assertThat(harness.engine().pendingRepairs()).isEmpty();
    }

    @Test
    void pendingRepairIsAcceptedWhenTheQueueIsFull() {
        harness.close();
        harness = open(new Bounds(1, Bounds.GENEROUS.capacityBytes(), Bounds.GENEROUS.hintBytes()));
        probe = new EngineProbe(harness);
        List<Boolean> durable = new ArrayList<>();
        harness.withWriterBlocked(() -> {
            probe.send(KEY, write(null, "v"));
            harness.engine()
                    .updatePendingRepairs(
                            new PendingRepairChange.MarkPending(MISSED_HINT_REPAIR),
                            () -> durable.add(true));
        });
        harness.runUntil(() -> !durable.isEmpty());
        assertThat(harness.engine().pendingRepairs()).containsOnlyKeys(MISSED_HINT_REPAIR);
    }

    @Test
    void commitNumbersIncreaseAcrossRestarts() {
        probe.updatePendingRepairs(new PendingRepairChange.MarkPending(MISSED_HINT_REPAIR));
        long first = commitOf(MISSED_HINT_REPAIR);
        harness.restart();
        probe.updatePendingRepairs(new PendingRepairChange.MarkPending(DATA_LOSS_REPAIR));
        harness.crash();
        long second = commitOf(DATA_LOSS_REPAIR);
        assertThat(second).isGreaterThan(first);
        probe.updatePendingRepairs(new PendingRepairChange.MarkPending(MISSED_HINT_REPAIR));
        assertThat(commitOf(MISSED_HINT_REPAIR)).isGreaterThan(second);
    }

    @Test
    void tombstoneIsDurablyIndexedWithItsCommitAndTime() {
        harness.setWallMillis(5_000);
        StoredRecord live = probe.store(KEY, write(null, "v"));
        assertThat(probe.tombstones(PARTITIONER.of(KEY), 10)).isEmpty();
        probe.store(KEY, delete());

        TombstoneScan.Entry indexed = onlyTombstone(KEY);
        assertThat(indexed.storedAtMillis()).isEqualTo(5_000);
        assertThat(indexed.commit()).isPositive();
        harness.crash();
        assertThat(onlyTombstone(KEY)).isEqualTo(indexed);
        assertThat(live.replicaCount()).isEqualTo(3);
    }

    @Test
    void secondDeleteUpdatesTheIndexedCommitAndTime() {
        harness.setWallMillis(5_000);
        probe.store(KEY, delete());
        long first = onlyTombstone(KEY).commit();
        harness.setWallMillis(6_000);
        probe.store(KEY, delete());

        assertThat(onlyTombstone(KEY).commit()).isGreaterThan(first);
        assertThat(onlyTombstone(KEY).storedAtMillis()).isEqualTo(6_000);
    }

    @Test
    void overwrittenTombstoneIsRemovedFromTheIndexEvenWithinOneBatch() {
        probe.store(KEY, delete());
        probe.store(KEY, write(null, "alive"));
        assertThat(probe.tombstones(PARTITIONER.of(KEY), 10)).isEmpty();

        List<EngineProbe.RecordingListener> listeners = new ArrayList<>();
        harness.withWriterBlocked(() -> {
            listeners.add(probe.send(KEY, delete()));
            listeners.add(probe.send(KEY, write(null, "alive again")));
        });
        listeners.forEach(probe::awaitOutcome);
        assertThat(probe.tombstones(PARTITIONER.of(KEY), 10)).isEmpty();
    }

    @Test
    void overwrittenCorruptTombstoneIsRemovedFromTheIndex() {
        probe.store(KEY, delete());
        harness.corruptRecord(KEY);
        probe.store(KEY, write(null, "alive"));
        assertThat(probe.tombstones(PARTITIONER.of(KEY), 10)).isEmpty();
    }

    @Test
    void tombstonesAreScannedInPagesByPartition() {
        List<Key> keys = new ArrayList<>();
        for (int i = 0; i < 30; i++) {
            Key key = key("k" + i);
            probe.store(key, delete());
            keys.add(key);
        }
        List<Key> indexed = new ArrayList<>();
        for (PartitionId partition : PARTITIONER.all()) {
            for (TombstoneScan.Entry entry : probe.tombstones(partition, 4)) {
                assertThat(PARTITIONER.of(entry.key())).isEqualTo(partition);
                indexed.add(entry.key());
            }
        }
        assertThat(indexed).containsExactlyInAnyOrderElementsOf(keys);
    }

    @Test
    void purgeRemovesTheRecordAndItsIndexEntries() {
        probe.store(KEY, write(null, "v"));
        probe.store(KEY, delete());

        assertThat(probe.apply(KEY, new Purge(currentVersion(KEY))))
                .isEqualTo(Change.Remove.REMOVE);

        assertFullyRemoved(KEY);
        harness.crash();
        assertFullyRemoved(KEY);
        assertThat(probe.apply(KEY, new Purge(ExpectedVersion.of(KEY, probe.store(KEY, delete())))))
                .isEqualTo(Change.Remove.REMOVE);
    }

    private void assertFullyRemoved(Key key) {
        PartitionId partition = PARTITIONER.of(key);
        assertThat(probe.read(key)).isEqualTo(RecordLookup.Missing.MISSING);
        assertThat(probe.scanAll(partition, 10, 1 << 20)).isEmpty();
        assertThat(probe.listAll(partition, key.bucket(), new byte[0], null, 10)).isEmpty();
        assertThat(probe.tombstones(partition, 10)).isEmpty();
        assertThat(harness.engine().statistics().keys()).isZero();
    }

    @Test
    void recordRecreatedAfterPurgeHasANewActor() {
        probe.store(KEY, write(null, "v"));
        StoredRecord deleted = probe.store(KEY, delete());
        List<EngineProbe.RecordingListener> listeners = new ArrayList<>();
        harness.withWriterBlocked(() -> {
            listeners.add(probe.send(KEY, new Purge(ExpectedVersion.of(KEY, deleted))));
            listeners.add(probe.send(KEY, write(null, "recreated")));
        });
        listeners.forEach(probe::awaitOutcome);

        StoredRecord recreated = probe.readExisting(KEY);
        assertThat(recreated.actor()).isNotEqualTo(deleted.actor());
        assertThat(
                        recreated
                                .siblings()
                                .context()
                                .covers(deleted.siblings().values().getFirst().dot()))
                .isFalse();
        assertThat(probe.listAll(PARTITIONER.of(KEY), KEY.bucket(), new byte[0], null, 10))
                .containsExactly(KEY.bytes());
        harness.restart();
        assertThat(probe.readExisting(KEY)).isEqualTo(recreated);
        assertThat(probe.listAll(PARTITIONER.of(KEY), KEY.bucket(), new byte[0], null, 10))
                .containsExactly(KEY.bytes());
    }

    @Test
    void changedLiveOrCorruptRecordIsNotPurged() {
        StoredRecord live = probe.store(KEY, write(null, "v"));
        assertThat(probe.apply(KEY, new Purge(ExpectedVersion.of(KEY, live))))
                .isEqualTo(Change.VersionMismatch.VERSION_MISMATCH);

        StoredRecord deleted = probe.store(KEY, delete());
        StoredRecord deletedAgain = probe.store(KEY, delete());
        assertThat(probe.apply(KEY, new Purge(ExpectedVersion.of(KEY, deleted))))
                .isEqualTo(Change.VersionMismatch.VERSION_MISMATCH);
        harness.corruptRecord(KEY);
        assertThat(probe.apply(KEY, new Purge(ExpectedVersion.of(KEY, deletedAgain))))
                .isEqualTo(Change.VersionMismatch.VERSION_MISMATCH);
        assertThat(probe.read(KEY)).isEqualTo(RecordLookup.Corrupt.CORRUPT);
    }

    @Test
    void unverifiedRecordIsNotPurged() {
        probe.store(KEY, write(null, "v"));
        harness.corruptRecord(KEY);
        StoredRecord unverified = probe.store(KEY, delete());
        assertThat(unverified.verified()).isFalse();
        assertThat(probe.apply(KEY, new Purge(ExpectedVersion.of(KEY, unverified))))
                .isEqualTo(Change.VersionMismatch.VERSION_MISMATCH);
    }

    @Test
    void purgingAMissingRecordSucceeds() {
        StoredRecord otherRecord = probe.store(key("other"), delete());
        assertThat(probe.apply(KEY, new Purge(ExpectedVersion.of(KEY, otherRecord))))
                .isEqualTo(Change.Remove.REMOVE);
    }

    @Test
    void dropRemovesALiveRecordAndItsListingEntry() {
        StoredRecord live = probe.store(KEY, write(null, "v"));

        assertThat(probe.apply(KEY, new DropRecord(ExpectedVersion.of(KEY, live))))
                .isEqualTo(Change.Remove.REMOVE);

        assertFullyRemoved(KEY);
        harness.crash();
        assertFullyRemoved(KEY);
    }

    @Test
    void droppedTombstoneIsRemovedFromTheIndex() {
        StoredRecord deleted = probe.store(KEY, delete());

        assertThat(probe.apply(KEY, new DropRecord(ExpectedVersion.of(KEY, deleted))))
                .isEqualTo(Change.Remove.REMOVE);

        assertFullyRemoved(KEY);
    }

    @Test
    void recordMergedBackAfterADropUsesANewActor() {
        StoredRecord before = probe.store(KEY, write(null, "v"));
        probe.apply(KEY, new DropRecord(ExpectedVersion.of(KEY, before)));

        StoredRecord restored = probe.store(KEY, new Merge(before.toReplicated(), false));
        assertThat(restored.actor()).isNull();
        StoredRecord next = probe.store(KEY, write(null, "next"));

        assertThat(next.actor()).isNotNull().isNotEqualTo(before.actor());
        assertThat(next.siblings().values()).hasSize(2);
    }

    @Test
    void changedCorruptOrUnverifiedRecordIsNotDropped() {
        StoredRecord before = probe.store(KEY, write(null, "v"));
        StoredRecord changed = probe.store(KEY, write(null, "w"));
        assertThat(probe.apply(KEY, new DropRecord(ExpectedVersion.of(KEY, before))))
                .isEqualTo(Change.VersionMismatch.VERSION_MISMATCH);
        assertThat(probe.readExisting(KEY)).isEqualTo(changed);

        harness.corruptRecord(KEY);
        assertThat(probe.apply(KEY, new DropRecord(ExpectedVersion.of(KEY, changed))))
                .isEqualTo(Change.VersionMismatch.VERSION_MISMATCH);
        assertThat(probe.read(KEY)).isEqualTo(RecordLookup.Corrupt.CORRUPT);

        StoredRecord recreated =
                probe.store(KEY, new Merge(new ReplicatedRecord(Siblings.NONE, 1), false));
        assertThat(probe.apply(KEY, new DropRecord(ExpectedVersion.of(KEY, recreated))))
                .isEqualTo(Change.VersionMismatch.VERSION_MISMATCH);
        assertThat(probe.readExisting(KEY)).isEqualTo(recreated);
    }

    @Test
    void droppingARecordKeepsTheHintsForItsKey() {
        StoredRecord record = probe.store(KEY, write(null, "v"));
        Slot hint = new Slot.Hint(new NodeId("n2"), KEY);
        List<UpdateOutcome> outcomes = new ArrayList<>();
        harness.engine()
                .update(
                        hint,
                        new StoreHint(new ReplicatedRecord(record.siblings(), 3), true),
                        outcomes::add);
        harness.runUntil(() -> !outcomes.isEmpty());

        probe.apply(KEY, new DropRecord(ExpectedVersion.of(KEY, record)));

        assertThat(probe.read(KEY)).isEqualTo(RecordLookup.Missing.MISSING);
        assertThat(harness.engine().hintBacklogs())
                .singleElement()
                .satisfies(count -> assertThat(count.hints()).isEqualTo(1));
    }

    @Test
    void tombstoneWithALiveSiblingIsNotIndexed() {
        probe.store(KEY, write(null, "v"));
        CoordinatedWrite blindDelete =
                new CoordinatedWrite(CausalContext.EMPTY, Tombstone.TOMBSTONE, 0, 3, LIMITS);
        StoredRecord record = probe.store(KEY, blindDelete);
        assertThat(record.siblings().values()).hasSize(2);
        assertThat(record.siblings().values())
                .anyMatch(sibling -> sibling.value().equals(value("v")));
        assertThat(probe.tombstones(PARTITIONER.of(KEY), 10)).isEmpty();
    }
}

package coterie.storage;

import static coterie.storage.EngineHarness.PARTITIONER;
import static coterie.storage.EngineProbe.LIMITS;
import static coterie.storage.EngineProbe.delete;
import static coterie.storage.EngineProbe.key;
import static coterie.storage.EngineProbe.value;
import static coterie.storage.EngineProbe.write;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.merkle.LeafSpan;
import coterie.storage.merkle.Rehash;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.TreeView;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.ShardTable;
import coterie.storage.update.Change;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.DropRecord;
import coterie.storage.update.ExpectedVersion;
import coterie.storage.update.Purge;
import coterie.storage.update.Slot;
import coterie.storage.update.Update;
import coterie.storage.update.UpdateListener;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Contract tests for Merkle trees, which every {@link StorageEngine} must pass. A tree is
 * <em>trusted</em> if it is known to match the stored records.
 */
public abstract class StorageTreeContract {

    private static final Key KEY = key("k");
    private static final PartitionId PARTITION = PARTITIONER.of(KEY);
    private static final int LAST_LEAF = TreeProbe.SHAPE.leafCount() - 1;

    private EngineHarness harness;
    private EngineProbe probe;
    private TreeProbe treeProbe;

    /** Creates and opens an empty shard. */
    protected abstract EngineHarness open(EngineHarness.Bounds bounds);

    @BeforeEach
    void open() {
        harness = open(EngineHarness.Bounds.GENEROUS);
        probe = new EngineProbe(harness);
        treeProbe = new TreeProbe(harness, probe);
    }

    @AfterEach
    void close() {
        harness.close();
    }

    private void writeAll(int count) {
        List<EngineProbe.RecordingListener> listeners = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            listeners.add(probe.send(key("key" + i), write(null, "v")));
        }
        listeners.forEach(probe::awaitOutcome);
    }

    private static VersionDigest digest(Key key, StoredRecord record) {
        return VersionDigest.of(key, record.siblings(), record.replicaCount());
    }

    @Test
    void anEmptyShardIsTrustedAndARecordIsInItsTreeOnceItIsDurable() {
        TreeView empty = treeProbe.root(PARTITION);
        assertThat(empty.trusted()).isTrue();
        assertThat(empty.digest()).isEqualTo(VersionDigest.NONE);

        StoredRecord stored = probe.store(KEY, write(null, "v"));

        TreeView afterWrite = treeProbe.root(PARTITION);
        assertThat(afterWrite.digest()).isEqualTo(digest(KEY, stored));
        assertThat(afterWrite.commit()).isGreaterThan(empty.commit());
    }

    @Test
    void treesMatchStoredRecordsAfterRandomUpdatesAndRestarts() {
        SplittableRandom random = new SplittableRandom(5);
        for (int round = 0; round < 12; round++) {
            List<EngineProbe.RecordingListener> listeners = new ArrayList<>();
            for (int i = random.nextInt(40); i >= 0; i--) {
                listeners.add(probe.send(key("k" + random.nextInt(30)), randomUpdate(random)));
            }
            listeners.forEach(probe::awaitOutcome);
            treeProbe.checkAgainstScans();
            switch (random.nextInt(4)) {
                case 0 -> harness.restart();
                case 1 -> harness.crash();
                default -> {}
            }
        }
    }

    private static Update randomUpdate(SplittableRandom random) {
        return random.nextInt(5) == 0
                ? delete()
                : new CoordinatedWrite(null, value("v"), 1_000, random.nextInt(1, 4), LIMITS);
    }

    @Test
    void treesStayTrustedDuringUpdates() {
        for (int round = 0; round < 10; round++) {
            writeAll(50);
            probe.store(key("key" + round), delete());
            treeProbe.checkAgainstScans();
        }
    }

    @Test
    void treesSurviveRestartsAndCrashes() {
        writeAll(100);
        harness.restart();
        treeProbe.checkAgainstScans();
        harness.crash();
        treeProbe.checkAgainstScans();

        probe.store(KEY, write(null, "after the restart"));
        harness.crash();
        treeProbe.checkAgainstScans();
        harness.crash();
        treeProbe.checkAgainstScans();
    }

    @Test
    void untrustedLeavesStayUntrustedAfterACrash() {
        writeAll(100);
        markLeavesUntrusted();
        harness.restart();
        harness.crash();
        assertThat(treeProbe.isTrusted(PARTITION)).isFalse();
        treeProbe.rehashEverything();
        treeProbe.checkAgainstScans();
    }

    private void markLeavesUntrusted() {
        var _ = treeProbe.rehash(new Rehash(PARTITION, new LeafSpan(0, 0, LAST_LEAF), true, 1, 1));
    }

    @Test
    void partialRehashProgressSurvivesACleanRestart() {
        writeAll(100);
        markLeavesUntrusted();
        Rehash firstHalfRehash =
                new Rehash(
                        PARTITION,
                        new LeafSpan(0, 0, LAST_LEAF / 2),
                        false,
                        Rehash.MAX_RECORDS,
                        1 << 20);
        assertThat(treeProbe.rehash(firstHalfRehash).untrustedLeafCount()).isZero();
        assertThat(treeProbe.isTrusted(PARTITION)).isFalse();

        harness.restart();

        assertThat(treeProbe.rehash(firstHalfRehash).records())
                .as("already rehashed before the restart")
                .isZero();
        treeProbe.rehashEverything();
        treeProbe.checkAgainstScans();
    }

    @Test
    void rehashStepsAreBoundedAndIncludeConcurrentUpdates() {
        writeAll(200);
        markLeavesUntrusted();
        long recordCount = probe.scanAll(PARTITION, 1_000, Long.MAX_VALUE).size();
        Rehash step =
                new Rehash(PARTITION, new LeafSpan(0, 0, LAST_LEAF), false, 7, Rehash.MAX_BYTES);
        SplittableRandom random = new SplittableRandom(9);
        Rehash.StepResult progress = treeProbe.rehash(step);
        int steps = 1;
        while (progress.untrustedLeafCount() > 0) {
            assertThat(progress.records()).isBetween(0, 7);
            assertThat(treeProbe.isTrusted(PARTITION)).isFalse();
            probe.update(key("key" + random.nextInt(200)), randomUpdate(random));
            progress = treeProbe.rehash(step);
            steps++;
        }
        assertThat((long) steps).isGreaterThanOrEqualTo(recordCount / 7);
        treeProbe.rehashEverything();
        treeProbe.checkAgainstScans();

        Rehash oneByteRehash = new Rehash(PARTITION, new LeafSpan(0, 0, LAST_LEAF), true, 512, 1);
        assertThat(treeProbe.rehash(oneByteRehash).records()).isEqualTo(1);
    }

    @Test
    void trustedLeafCanBeRehashed() {
        writeAll(100);
        int leaf = TreeProbe.SHAPE.leafOf(key("key7").hash());
        PartitionId partition = PARTITIONER.of(key("key7"));
        Rehash.StepResult step =
                treeProbe.rehash(
                        new Rehash(
                                partition,
                                new LeafSpan(0, leaf, leaf),
                                true,
                                512,
                                Rehash.MAX_BYTES));
        assertThat(step.records()).isPositive();
        assertThat(step.bytes()).isPositive();
        assertThat(step.untrustedLeafCount()).isZero();
        treeProbe.checkAgainstScans();
    }

    @Test
    void readingACorruptRecordMakesItsTreeUntrusted() {
        assertCorruptionIsDetectedBy(
                () -> assertThat(probe.read(KEY)).isEqualTo(RecordLookup.Corrupt.CORRUPT));
    }

    @Test
    void scanningACorruptRecordMakesItsTreeUntrusted() {
        assertCorruptionIsDetectedBy(() -> probe.scanAll(PARTITION, 1_000, Long.MAX_VALUE));
    }

    @Test
    void overwritingACorruptRecordMakesItsTreeUntrusted() {
        assertCorruptionIsDetectedBy(() -> probe.store(KEY, write(null, "replacement")));
    }

    private void assertCorruptionIsDetectedBy(Runnable access) {
        writeAll(50);
        probe.store(KEY, write(null, "v"));
        harness.corruptRecord(KEY);
        if (!treeProbe.isTrusted(PARTITION)) {
            treeProbe.rehashEverything(); // injecting the corruption restarted the engine
        }
        access.run();
        assertThat(treeProbe.isTrusted(PARTITION)).isFalse();

        treeProbe.rehashEverything();
        treeProbe.checkAgainstScans();
        probe.read(KEY);
        assertThat(treeProbe.isTrusted(PARTITION))
                .as("after reading the same corrupt record again")
                .isTrue();
        probe.store(KEY, write(null, "repaired"));
        treeProbe.checkAgainstScans();
        harness.restart();
        treeProbe.checkAgainstScans();
    }

    @Test
    void hintsAreExcludedFromTrees() {
        TreeView before = treeProbe.root(PARTITION);
        NodeId target = new NodeId("other");
        UpdateOutcome outcome = storeHint(new Slot.Hint(target, KEY), write(null, "hinted value"));
        assertThat(outcome).isInstanceOf(UpdateOutcome.Durable.class);

        assertThat(treeProbe.root(PARTITION).digest()).isEqualTo(before.digest());
        treeProbe.checkAgainstScans();
    }

    private UpdateOutcome storeHint(Slot slot, Update update) {
        List<UpdateOutcome> outcomes = new ArrayList<>();
        harness.engine().update(slot, update, outcomes::add);
        harness.runUntil(() -> !outcomes.isEmpty());
        return outcomes.getFirst();
    }

    @Test
    void purgedTombstoneIsRemovedFromTheTree() {
        probe.store(KEY, write(null, "v"));
        StoredRecord deleted = probe.store(KEY, delete());
        assertThat(treeProbe.root(PARTITION).digest()).isEqualTo(digest(KEY, deleted));

        UpdateOutcome outcome = probe.update(KEY, new Purge(ExpectedVersion.of(KEY, deleted)));
        assertThat(outcome).isEqualTo(new UpdateOutcome.Durable(Change.Remove.REMOVE));

        assertThat(treeProbe.root(PARTITION).digest()).isEqualTo(VersionDigest.NONE);
        probe.store(KEY, write(null, "again"));
        treeProbe.checkAgainstScans();
    }

    @Test
    void droppedRecordIsRemovedFromTheTree() {
        StoredRecord live = probe.store(KEY, write(null, "v"));

        probe.update(KEY, new DropRecord(ExpectedVersion.of(KEY, live)));

        assertThat(treeProbe.root(PARTITION).digest()).isEqualTo(VersionDigest.NONE);
        probe.store(KEY, write(null, "again"));
        treeProbe.checkAgainstScans();
    }

    @Test
    void treeExcludesUncommittedUpdates() {
        List<VersionDigest> digests = new ArrayList<>();
        boolean[] completed = new boolean[1];
        harness.engine()
                .update(
                        KEY,
                        write(null, "v"),
                        new UpdateListener() {
                            @Override
                            public void onApplied(Change change) {
                                TreeQuery root = TreeQuery.root(PARTITION, 1);
                                harness.engine()
                                        .readTreeNode(
                                                root,
                                                view -> {
                                                    digests.add(view.digest());
                                                    digests.add(readDigest());
                                                });
                            }

                            @Override
                            public void onCompleted(UpdateOutcome outcome) {
                                completed[0] = true;
                            }
                        });
        harness.runUntil(() -> completed[0] && !digests.isEmpty());
        VersionDigest treeDigest = digests.getFirst();
        VersionDigest recordDigest = digests.getLast();
        assertThat(treeDigest).isIn(VersionDigest.NONE, recordDigest);
    }

    private VersionDigest readDigest() {
        List<VersionDigest> digests = new ArrayList<>();
        harness.engine()
                .read(
                        KEY,
                        current -> {
                            Siblings siblings = current.siblings();
                            digests.add(
                                    current instanceof RecordLookup.Found found
                                            ? digest(KEY, found.record())
                                            : VersionDigest.NONE);
                            assertThat(siblings).isNotNull();
                        });
        return digests.getFirst();
    }

    @Test
    void requestsForUnknownPartitionsOrTreeNodesThrow() {
        StorageEngine engine = harness.engine();
        PartitionId unknownPartition = PartitionId.of(2);
        assertThatThrownBy(
                        () -> engine.readTreeNode(TreeQuery.root(unknownPartition, 1), view -> {}))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(
                        () -> engine.readTreeNode(new TreeQuery(PARTITION, 1, 10, 0), view -> {}))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() ->
                        engine.rehash(
                                ShardTable.RECORDS,
                                new Rehash(
                                        PARTITION, new LeafSpan(0, 0, LAST_LEAF + 1), false, 1, 1),
                                step -> {}))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() ->
                        engine.rehash(
                                ShardTable.RECORDS,
                                new Rehash(unknownPartition, new LeafSpan(0, 0, 0), false, 1, 1),
                                step -> {}))
                .isInstanceOf(IllegalArgumentException.class);
    }
}

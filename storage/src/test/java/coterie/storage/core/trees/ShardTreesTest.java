package coterie.storage.core.trees;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.EngineHarness;
import coterie.storage.EngineProbe;
import coterie.storage.PendingRepairChange;
import coterie.storage.codec.KeyCodec;
import coterie.storage.core.Engine;
import coterie.storage.core.SimulatedHarness;
import coterie.storage.core.memtable.UpdateQueue;
import coterie.storage.core.memtable.UpdateQueue.OfferResult;
import coterie.storage.core.memtable.UpdateQueue.TreeTask;
import coterie.storage.core.runtime.Durability;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.core.tables.CorruptionReports;
import coterie.storage.core.tables.ShardState;
import coterie.storage.core.tables.Tables;
import coterie.storage.core.tables.TreeUpdater;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.TreeView;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.ShardTable;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.version.Content;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class ShardTreesTest {

    private static final StorageSettings SETTINGS = StorageSettings.defaults(1);
    private static final Partitioner PARTITIONER = EngineHarness.PARTITIONER;
    private static final Key KEY = EngineProbe.key("k");
    private static final PartitionId PARTITION = PARTITIONER.of(KEY);

    private SimulatedHarness shard = new SimulatedHarness(EngineHarness.Bounds.GENEROUS);

    private TreeView root() {
        List<TreeView> views = new ArrayList<>();
        shard.engine().readTreeNode(TreeQuery.root(PARTITION, 1), views::add);
        shard.runUntil(() -> !views.isEmpty());
        return views.getFirst();
    }

    private void write(String text) {
        List<UpdateOutcome> outcomes = new ArrayList<>();
        Content content = new Content("text/plain", text.getBytes(StandardCharsets.UTF_8));
        shard.engine()
                .update(
                        KEY,
                        new CoordinatedWrite(null, content, 1_000, 3, EngineProbe.LIMITS),
                        outcomes::add);
        shard.runUntil(() -> !outcomes.isEmpty());
        assertThat(outcomes.getFirst()).isInstanceOf(UpdateOutcome.Durable.class);
    }

    private VersionDigest storedDigest() {
        List<RecordLookup> results = new ArrayList<>();
        shard.engine().read(KEY, results::add);
        StoredRecord record = ((RecordLookup.Found) results.getFirst()).record();
        return VersionDigest.of(KEY, record.siblings(), record.replicaCount());
    }

    @Test
    void treeExcludesUnsyncedWritesWithAsyncDurability() {
        shard = new SimulatedHarness(EngineHarness.Bounds.GENEROUS, Durability.ASYNC);
        write("v");
        write("w");
        VersionDigest written = storedDigest();
        assertThat(root().digest()).isEqualTo(VersionDigest.NONE);
        shard.restart();
        assertThat(root().trusted()).isTrue();
        assertThat(root().digest()).isEqualTo(written);
    }

    @Test
    void storedTreesOfAnotherCommitAreNotTrusted() throws Exception {
        write("v");
        shard.shutDown();
        Tables tables = new Tables(shard.disk().open(SETTINGS).tables(), System.getLogger("test"));
        ShardState shutdownState = Objects.requireNonNull(tables.readState());
        assertThat(tables.readTrees()).hasSize(PARTITIONER.partitions());
        tables.commit(
                _ -> {},
                new ShardState(
                        shutdownState.incarnation(),
                        shutdownState.sequence(),
                        true,
                        shutdownState.commitNumber() + 1,
                        shutdownState.mayHaveLostData(),
                        shutdownState.runId()));
        shard.start();
        assertThat(root().trusted()).isFalse();
    }

    @Test
    void corruptStoredTreesAreNotTrusted() {
        write("v");
        shard.shutDown();
        byte[] trees = shard.disk().table(ShardTable.TREES).lastEntry().getValue();
        trees[trees.length - 1] ^= 1;
        trees = shard.disk().table(ShardTable.TREES).firstEntry().getValue();
        trees[trees.length - 1] ^= 1;
        shard.start();
        assertThat(root().trusted()).isFalse();
    }

    @Test
    void treesAreTrustedAndMatchTheRecordsAfterACrashAtAnyStep() {
        Property.forAll(
                60,
                Gen.longs(),
                seed -> {
                    SplittableRandom random = new SplittableRandom(seed);
                    Durability durability =
                            random.nextBoolean() ? Durability.SYNC : Durability.ASYNC;
                    shard =
                            new SimulatedHarness(
                                    EngineHarness.Bounds.GENEROUS, durability, 16 << 10, seed);
                    for (int crash = 0; crash < 4; crash++) {
                        writeAndStep(random);
                        shard.crash();
                        assertThat(root().trusted()).isTrue();
                        assertThat(root().digest()).isEqualTo(sumOfRecordDigests());
                    }
                });
    }

    @Test
    void nextCheckpointIncludesTheChangesOfAFailedCheckpoint() {
        write("v");
        shard.disk().setMaxTransactionBytes(0);
        shard.disk().fill(false);
        shard.requestFlush();
        shard.runUntil(() -> shard.disk().oversizedTransactions() > 0);
        shard.disk().setMaxTransactionBytes(Long.MAX_VALUE);
        shard.disk().clearFaults();
        flush();

        shard.engine()
                .updatePendingRepairs(
                        new PendingRepairChange.AcknowledgeLostWrites(List.of()),
                        shard::requestFlush);
        shard.runUntil(() -> !shard.engine().mayHaveLostData());
        flush();
        shard.crash();

        assertThat(root().trusted()).isTrue();
        assertThat(root().digest()).isEqualTo(storedDigest());
    }

    @Test
    void checkpointOlderThanTheTablesIsIgnored() {
        NavigableMap<byte[], byte[]> oldCheckpoint =
                new TreeMap<>(shard.disk().table(ShardTable.TREES));
        write("v");
        flush();
        shard.disk().table(ShardTable.TREES).clear();
        shard.disk().table(ShardTable.TREES).putAll(oldCheckpoint);
        shard.disk().disableChecksums();
        shard.crash();

        assertThat(root().trusted()).isFalse();
    }

    private void flush() {
        try (Engine.Flush flush = ((Engine) shard.engine()).flush()) {
            shard.runUntil(flush::isDone);
        }
    }

    private void writeAndStep(SplittableRandom random) {
        for (int i = random.nextInt(400); i > 0; i--) {
            Content content = new Content("a/b", new byte[random.nextInt(2_000)]);
            shard.engine()
                    .update(
                            EngineProbe.key("k" + random.nextInt(40)),
                            new CoordinatedWrite(
                                    null,
                                    content,
                                    1_000,
                                    random.nextInt(1, 4),
                                    EngineProbe.LIMITS,
                                    true),
                            _ -> {});
            for (int steps = random.nextInt(6); steps > 0; steps--) {
                boolean _ = shard.step();
            }
        }
    }

    private VersionDigest sumOfRecordDigests() {
        VersionDigest sum = VersionDigest.NONE;
        for (int i = 0; i < 40; i++) {
            Key key = EngineProbe.key("k" + i);
            List<RecordLookup> results = new ArrayList<>();
            shard.engine().read(key, results::add);
            if (PARTITIONER.of(key).equals(PARTITION)
                    && results.getFirst() instanceof RecordLookup.Found(StoredRecord record)) {
                sum = sum.plus(VersionDigest.of(key, record.siblings(), record.replicaCount()));
            }
        }
        return sum;
    }

    @Test
    void treeRequestsBeyondTheQueueLimitAreRejected() {
        UpdateQueue queue = new UpdateQueue(SETTINGS.queue(), () -> {});
        TreeTask request =
                new TreeTask.QueryTask(
                        ShardTable.RECORDS, TreeQuery.root(PARTITION, 1), view -> {});
        for (int i = 0; i < UpdateQueue.MAX_TREE_TASKS; i++) {
            assertThat(queue.offerTreeTask(request)).isEqualTo(OfferResult.ACCEPTED);
        }
        assertThat(queue.offerTreeTask(request)).isEqualTo(OfferResult.OVERLOADED);
        assertThat(queue.pollTreeTask()).isEqualTo(request);
        assertThat(queue.offerTreeTask(request)).isEqualTo(OfferResult.ACCEPTED);
        queue.close();
        assertThat(queue.offerTreeTask(request)).isEqualTo(OfferResult.CLOSED);
    }

    @Test
    void overflowOfCorruptionReportsMakesAllTreesUntrusted() {
        CorruptionReports reports = new CorruptionReports();
        TreeUpdater treeUpdater = new TreeUpdater(PARTITIONER, true);
        Key otherKey = keyInOtherPartition();
        byte[] key = KeyCodec.recordKey(PARTITIONER.of(otherKey), otherKey);
        for (int i = 0; i < CorruptionReports.CAPACITY; i++) {
            reports.report(key);
        }
        reports.drainTo(treeUpdater);
        assertThat(treeUpdater.view(TreeQuery.root(PARTITION, 1), 0).trusted()).isTrue();
        for (int i = 0; i <= CorruptionReports.CAPACITY; i++) {
            reports.report(key);
        }
        reports.drainTo(treeUpdater);
        assertThat(treeUpdater.view(TreeQuery.root(PARTITION, 1), 0).trusted()).isFalse();
    }

    private static Key keyInOtherPartition() {
        int i = 0;
        while (PARTITIONER.of(EngineProbe.key("e" + i)).equals(PARTITION)) {
            i++;
        }
        return EngineProbe.key("e" + i);
    }
}

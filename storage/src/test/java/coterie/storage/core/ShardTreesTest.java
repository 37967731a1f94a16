package coterie.storage.core;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.CoordinatedWrite;
import coterie.storage.EngineHarness;
import coterie.storage.EngineProbe;
import coterie.storage.PendingRepairChange;
import coterie.storage.RecordLookup;
import coterie.storage.StoredRecord;
import coterie.storage.UpdateOutcome;
import coterie.storage.codec.KeyCodec;
import coterie.storage.core.UpdateQueue.Offer;
import coterie.storage.core.UpdateQueue.TreeTask;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.TreeView;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.table.ShardTable;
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

    private SimulatedHarness shard = new SimulatedHarness(EngineHarness.Bounds.WIDE);

    private TreeView root() {
        List<TreeView> views = new ArrayList<>();
        shard.engine().tree(TreeQuery.root(PARTITION, 1), views::add);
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

    private VersionDigest stored() {
        List<RecordLookup> heard = new ArrayList<>();
        shard.engine().read(KEY, heard::add);
        StoredRecord record = ((RecordLookup.Found) heard.getFirst()).record();
        return VersionDigest.of(KEY, record.siblings(), record.copies());
    }

    @Test
    void inAsyncDurabilityATreeShowsWhatIsCommittedAndNotWhatIsAcknowledged() {
        shard = new SimulatedHarness(EngineHarness.Bounds.WIDE, Durability.ASYNC);
        write("v");
        write("w");
        VersionDigest written = stored();
        assertThat(root().own()).isEqualTo(VersionDigest.NONE);
        shard.restart();
        assertThat(root().trusted()).isTrue();
        assertThat(root().own()).isEqualTo(written);
    }

    @Test
    void storedTreesOfAnotherCommitAreNotTrusted() throws Exception {
        write("v");
        shard.shut();
        Tables tables =
                new Tables(shard.disk().opened(SETTINGS).tables(), System.getLogger("test"));
        ShardState clean = Objects.requireNonNull(tables.readState());
        assertThat(tables.readTrees()).hasSize(PARTITIONER.partitions());
        tables.commit(
                _ -> {},
                new ShardState(
                        clean.incarnation(),
                        clean.sequence(),
                        true,
                        clean.commits() + 1,
                        clean.startedEmpty(),
                        clean.run()));
        shard.start();
        assertThat(root().trusted()).isFalse();
    }

    @Test
    void storedTreesThatAreDamagedAreNotTrusted() {
        write("v");
        shard.shut();
        byte[] trees = shard.disk().table(ShardTable.TREES).lastEntry().getValue();
        trees[trees.length - 1] ^= 1;
        trees = shard.disk().table(ShardTable.TREES).firstEntry().getValue();
        trees[trees.length - 1] ^= 1;
        shard.start();
        assertThat(root().trusted()).isFalse();
    }

    @Test
    void afterACrashAtAnyStepTheTreesAreTrustedAndThoseOfTheRecords() {
        Property.forAll(
                60,
                Gen.longs(),
                seed -> {
                    SplittableRandom random = new SplittableRandom(seed);
                    Durability durability =
                            random.nextBoolean() ? Durability.SYNC : Durability.ASYNC;
                    shard =
                            new SimulatedHarness(
                                    EngineHarness.Bounds.WIDE, durability, 16 << 10, seed);
                    for (int crash = 0; crash < 4; crash++) {
                        writeAndStep(random);
                        shard.crash();
                        assertThat(root().trusted()).isTrue();
                        assertThat(root().own()).isEqualTo(sumOfTable());
                    }
                });
    }

    @Test
    void aCheckpointWithoutRoomIsMadeUpForByTheNext() {
        write("v");
        shard.disk().limitTransactions(0);
        shard.disk().fill(false);
        shard.drain();
        shard.runUntil(() -> shard.disk().tooLarge() > 0);
        shard.disk().limitTransactions(Long.MAX_VALUE);
        shard.disk().mend();
        flush();

        shard.engine().change(new PendingRepairChange.AcknowledgeStart(List.of()), shard::drain);
        shard.runUntil(() -> !shard.engine().startedEmpty());
        flush();
        shard.crash();

        assertThat(root().trusted()).isTrue();
        assertThat(root().own()).isEqualTo(stored());
    }

    @Test
    void aCheckpointThatTheTablesHavePassedIsNotUsed() {
        NavigableMap<byte[], byte[]> old = new TreeMap<>(shard.disk().table(ShardTable.TREES));
        write("v");
        flush();
        shard.disk().table(ShardTable.TREES).putAll(old);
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

    private VersionDigest sumOfTable() {
        VersionDigest sum = VersionDigest.NONE;
        for (int i = 0; i < 40; i++) {
            Key key = EngineProbe.key("k" + i);
            List<RecordLookup> heard = new ArrayList<>();
            shard.engine().read(key, heard::add);
            if (PARTITIONER.of(key).equals(PARTITION)
                    && heard.getFirst() instanceof RecordLookup.Found(StoredRecord record)) {
                sum = sum.plus(VersionDigest.of(key, record.siblings(), record.copies()));
            }
        }
        return sum;
    }

    @Test
    void noMoreRequestsWaitThanTheirBound() {
        UpdateQueue queue = new UpdateQueue(SETTINGS.queue(), () -> {});
        TreeTask request = new TreeTask.OfTree(TreeQuery.root(PARTITION, 1), view -> {});
        for (int i = 0; i < UpdateQueue.MAX_REQUESTS; i++) {
            assertThat(queue.ask(request)).isEqualTo(Offer.TAKEN);
        }
        assertThat(queue.ask(request)).isEqualTo(Offer.OVERLOADED);
        assertThat(queue.request()).isEqualTo(request);
        assertThat(queue.ask(request)).isEqualTo(Offer.TAKEN);
        queue.close();
        assertThat(queue.ask(request)).isEqualTo(Offer.CLOSED);
    }

    @Test
    void moreDamageThanAnybodyRemembersCostsEveryTreeTheTrust() {
        CorruptionReports reports = new CorruptionReports();
        TreeUpdater upkeep = new TreeUpdater(PARTITIONER, true);
        Key elsewhere = elsewhere();
        byte[] key = KeyCodec.recordKey(PARTITIONER.of(elsewhere), elsewhere);
        for (int i = 0; i < CorruptionReports.MAX_WAITING; i++) {
            reports.met(key);
        }
        reports.drain(upkeep);
        assertThat(upkeep.view(TreeQuery.root(PARTITION, 1), 0).trusted()).isTrue();
        for (int i = 0; i <= CorruptionReports.MAX_WAITING; i++) {
            reports.met(key);
        }
        reports.drain(upkeep);
        assertThat(upkeep.view(TreeQuery.root(PARTITION, 1), 0).trusted()).isFalse();
    }

    /** A key of another partition. */
    private static Key elsewhere() {
        int i = 0;
        while (PARTITIONER.of(EngineProbe.key("e" + i)).equals(PARTITION)) {
            i++;
        }
        return EngineProbe.key("e" + i);
    }
}

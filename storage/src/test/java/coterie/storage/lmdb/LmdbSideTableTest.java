package coterie.storage.lmdb;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.ClusterId;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.PendingRepairChange;
import coterie.storage.core.Engine;
import coterie.storage.core.runtime.Durability;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.row.PendingRepair;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.HintScan;
import coterie.storage.scan.Page;
import coterie.storage.scan.TombstoneScan;
import coterie.storage.update.CommitStep;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.ExpectedVersion;
import coterie.storage.update.RemoveDeliveredHint;
import coterie.storage.update.Slot;
import coterie.storage.update.StoreWriteAsHint;
import coterie.storage.update.Update;
import coterie.storage.update.UpdateOutcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests side-table behaviour that the shared contracts do not cover: async durability, and a
 * corrupt shard state.
 */
final class LmdbSideTableTest {

    private static final StorageSettings SETTINGS = StorageSettings.defaults(1).withReserveBytes(0);
    private static final NodeId N2 = new NodeId("n2");
    private static final Key KEY = LmdbTestStore.key("apple");
    private static final Slot.Hint HINT = new Slot.Hint(N2, KEY);
    private static final PendingRepair PENDING_REPAIR =
            new PendingRepair(
                    LmdbTestStore.PARTITIONER.of(KEY), N2, PendingRepair.Reason.MISSED_HINT);

    @TempDir Path directory;

    private LmdbTestStore open(StorageSettings settings) throws IOException {
        return new LmdbTestStore(directory, settings, new Random(7));
    }

    private static UpdateOutcome update(LmdbTestStore store, Slot slot, Update update) {
        CompletableFuture<UpdateOutcome> outcome = new CompletableFuture<>();
        store.engine.update(slot, update, outcome::complete);
        return outcome.join();
    }

    private static void updatePendingRepairs(LmdbTestStore store, PendingRepairChange change) {
        CompletableFuture<Boolean> durable = new CompletableFuture<>();
        store.engine.updatePendingRepairs(change, () -> durable.complete(true));
        durable.join();
    }

    private static RecordLookup readWithHints(LmdbTestStore store) {
        CompletableFuture<RecordLookup> lookup = new CompletableFuture<>();
        store.engine.readWithHints(KEY, lookup::complete);
        return lookup.join();
    }

    private static List<HintScan.Entry> hints(LmdbTestStore store) {
        CompletableFuture<Page<HintScan.Entry, Long>> page = new CompletableFuture<>();
        store.engine.scan(new HintScan(N2, 0, 100, 1 << 20), page::complete);
        return page.join().entries();
    }

    private static List<TombstoneScan.Entry> tombstones(LmdbTestStore store) {
        CompletableFuture<Page<TombstoneScan.Entry, Key>> page = new CompletableFuture<>();
        store.engine.scan(
                new TombstoneScan(LmdbTestStore.PARTITIONER.of(KEY), null, 10), page::complete);
        return page.join().entries();
    }

    @Test
    void asyncHintIsReadableWhenAcknowledgedButDeliverableOnlyWhenDurable() throws IOException {
        StorageSettings hourlySync = SETTINGS.withDurability(Durability.ASYNC, Duration.ofHours(1));
        try (LmdbTestStore store = open(hourlySync)) {
            update(store, HINT, LmdbTestStore.put("red"));
            assertThat(readWithHints(store).siblings().values()).hasSize(1);
            assertThat(store.read(KEY)).isEqualTo(RecordLookup.Missing.MISSING);
            assertThat(hints(store)).isEmpty();
        }
        try (LmdbTestStore store = open(hourlySync)) {
            StoredRecord hintRecord = hints(store).getFirst().hint().record();
            update(store, HINT, new RemoveDeliveredHint(ExpectedVersion.of(KEY, hintRecord)));
            assertThat(readWithHints(store)).isEqualTo(RecordLookup.Missing.MISSING);
        }
        try (LmdbTestStore store = open(hourlySync)) {
            assertThat(hints(store)).isEmpty();
        }
    }

    @Test
    void unsyncedAsyncWriteAndItsHintAreReadTogether() throws IOException {
        StorageSettings hourlySync = SETTINGS.withDurability(Durability.ASYNC, Duration.ofHours(1));
        CoordinatedWrite write = LmdbTestStore.put("red");
        try (LmdbTestStore store = open(hourlySync)) {
            CompletableFuture<UpdateOutcome> outcome = new CompletableFuture<>();
            store.engine.update(
                    List.of(
                            new CommitStep(new Slot.LocalReplica(KEY), write, outcome::complete),
                            new CommitStep(HINT, new StoreWriteAsHint(write), _ -> {})));
            outcome.join();
            assertThat(readWithHints(store)).isEqualTo(store.read(KEY));
        }
    }

    @Test
    void shardWithLostLogReusesNoSequenceNumberAndDropsItsHints() throws IOException {
        long repairCommit;
        long order;
        try (LmdbTestStore store = open(SETTINGS)) {
            updatePendingRepairs(store, new PendingRepairChange.AcknowledgeLostWrites(List.of()));
            update(store, HINT, LmdbTestStore.put("red"));
            order = hints(store).getFirst().hint().order();
            store.update(LmdbTestStore.key("pear"), LmdbTestStore.put("x"));
            store.update(KEY, LmdbTestStore.delete());
            updatePendingRepairs(store, new PendingRepairChange.MarkPending(PENDING_REPAIR));
            repairCommit =
                    Objects.requireNonNull(store.engine.pendingRepairs().get(PENDING_REPAIR));
            assertThat(store.engine.mayHaveLostData()).isFalse();
        }
        try (LmdbTestStore store = open(SETTINGS)) {
            store.update(LmdbTestStore.key("plum"), LmdbTestStore.put("lost"));
            store.shard.simulateCrash();
            Files.delete(store.shard.directory().resolve("log-0"));
        }
        try (LmdbTestStore store = open(SETTINGS)) {
            assertThat(store.engine.mayHaveLostData()).isTrue();
            long tombstoneCommit = tombstones(store).getFirst().commit();
            updatePendingRepairs(store, new PendingRepairChange.MarkPending(PENDING_REPAIR));
            assertThat(store.engine.pendingRepairs().get(PENDING_REPAIR))
                    .isGreaterThan(Math.max(repairCommit, tombstoneCommit));
            Key other = LmdbTestStore.key("pear");
            update(store, new Slot.Hint(N2, other), LmdbTestStore.put("x"));
            assertThat(hints(store)).extracting(HintScan.Entry::key).containsExactly(other);
            assertThat(hints(store).getLast().hint().order()).isGreaterThan(order);
        }
    }

    @Test
    void hintLimitPerTargetIsDividedAmongShards() throws IOException {
        NodeId node = new NodeId("n1");
        ClusterId cluster = ClusterId.of(List.of(node), LmdbTestStore.PARTITIONER.partitions());
        StorageSettings twoShards =
                StorageSettings.defaults(2).withReserveBytes(0).withMaxHintBytes(4_000);
        try (DataDirectory data =
                DataDirectory.open(directory.resolve("data"), cluster, node, twoShards)) {
            Engine engine = data.openShard(0, LmdbTestStore.PARTITIONER, Runnable::run);
            assertThat(updateHint(engine, LmdbTestStore.put(1_000)))
                    .isInstanceOf(UpdateOutcome.Durable.class);
            assertThat(updateHint(engine, LmdbTestStore.put(1_000)))
                    .isEqualTo(new UpdateOutcome.Rejected(UpdateOutcome.Cause.FULL));
            CompletableFuture<Boolean> closed = new CompletableFuture<>();
            engine.close(() -> closed.complete(true));
            closed.join();
        }
    }

    private static UpdateOutcome updateHint(Engine engine, Update update) {
        CompletableFuture<UpdateOutcome> outcome = new CompletableFuture<>();
        engine.update(HINT, update, outcome::complete);
        return outcome.join();
    }
}

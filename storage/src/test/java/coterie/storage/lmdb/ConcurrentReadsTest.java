package coterie.storage.lmdb;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.core.EngineInternals;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.Listing;
import coterie.storage.scan.Scan;
import coterie.storage.update.Change;
import coterie.storage.update.ExpectedVersion;
import coterie.storage.update.Merge;
import coterie.storage.update.RemoveDeliveredHint;
import coterie.storage.update.Slot;
import coterie.storage.update.StoreHint;
import coterie.storage.update.Update;
import coterie.storage.update.UpdateListener;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that concurrent readers miss no earlier write while writes are synced and memtables are
 * flushed.
 */
final class ConcurrentReadsTest {

    private static final StorageSettings SETTINGS = StorageSettings.defaults(1).withReserveBytes(0);
    private static final int KEYS = 50;
    private static final int ROUNDS = 200;

    @TempDir Path directory;

    private static Content encodeNumber(long number) {
        return new Content("a/b", ByteBuffer.allocate(Long.BYTES).putLong(number).array());
    }

    private static long decodeNumber(RecordLookup current) {
        assertThat(current.siblings().values()).hasSize(1);
        Content content = (Content) current.siblings().values().getFirst().value();
        return ByteBuffer.wrap(content.bytes()).getLong();
    }

    @Test
    void concurrentReadsAreMonotonicAndScansMissNoKey() throws Exception {
        try (LmdbTestStore store = new LmdbTestStore(directory, SETTINGS, new Random(1));
                ExecutorService threads = Executors.newCachedThreadPool()) {
            AtomicLong[] acknowledged = new AtomicLong[KEYS];
            Arrays.setAll(acknowledged, _ -> new AtomicLong());
            write(store, 1, acknowledged);
            AtomicBoolean done = new AtomicBoolean();
            CompletableFuture<Long> readCount =
                    CompletableFuture.supplyAsync(
                            () -> readUntil(done, store, acknowledged), threads);
            CompletableFuture<Long> scanCount =
                    CompletableFuture.supplyAsync(() -> scanUntil(done, store), threads);
            for (long round = 2; round <= ROUNDS; round++) {
                write(store, round, acknowledged);
                EngineInternals.requestFlush(store.engine);
            }
            done.set(true);
            assertThat(readCount.join()).isPositive();
            assertThat(scanCount.join()).isPositive();
        }
    }

    private static void write(LmdbTestStore store, long number, AtomicLong[] acknowledged) {
        CompletableFuture<?>[] writes = new CompletableFuture<?>[KEYS];
        for (int i = 0; i < KEYS; i++) {
            int key = i;
            writes[i] =
                    store.updateAsync(
                                    LmdbTestStore.key("k" + i),
                                    LmdbTestStore.replace(encodeNumber(number)))
                            .thenAccept(outcome -> {
                                assertThat(outcome).isInstanceOf(UpdateOutcome.Durable.class);
                                acknowledged[key].set(number);
                            });
        }
        CompletableFuture.allOf(writes).join();
    }

    private static long readUntil(
            AtomicBoolean done, LmdbTestStore store, AtomicLong[] acknowledged) {
        long reads = 0;
        long[] lastRead = new long[KEYS];
        do {
            for (int i = 0; i < KEYS; i++) {
                long minExpected = Math.max(lastRead[i], acknowledged[i].get());
                lastRead[i] = decodeNumber(store.read(LmdbTestStore.key("k" + i)));
                assertThat(lastRead[i]).isGreaterThanOrEqualTo(minExpected);
                reads++;
            }
        } while (!done.get());
        return reads;
    }

    /**
     * Each key is stored as a hint and merged into the local record, and then the hint is removed.
     */
    @Test
    void valueStaysVisibleWhileMovingFromHintToLocalRecord() throws Exception {
        NodeId target = new NodeId("n2");
        try (LmdbTestStore store = new LmdbTestStore(directory, SETTINGS, new Random(2));
                ExecutorService threads = Executors.newCachedThreadPool()) {
            update(
                    store,
                    new Slot.Hint(target, LmdbTestStore.key("other")),
                    storeHint(remoteSiblings(1)));
            AtomicReference<Key> currentKey = new AtomicReference<>();
            AtomicBoolean done = new AtomicBoolean();
            CompletableFuture<Long> readCount =
                    CompletableFuture.supplyAsync(
                            () -> readHintsUntil(done, store, currentKey), threads);
            for (int i = 0; i < ROUNDS; i++) {
                Key key = LmdbTestStore.key("h" + i);
                Slot.Hint slot = new Slot.Hint(target, key);
                Siblings siblings = remoteSiblings(i);
                StoredRecord hintRecord =
                        ((Change.Store) update(store, slot, storeHint(siblings))).record();
                currentKey.set(key);
                update(
                        store,
                        new Slot.LocalReplica(key),
                        new Merge(new ReplicatedRecord(siblings, 3), false));
                update(store, slot, new RemoveDeliveredHint(ExpectedVersion.of(key, hintRecord)));
                EngineInternals.requestFlush(store.engine);
            }
            done.set(true);
            assertThat(readCount.join()).isPositive();
        }
    }

    private static Siblings remoteSiblings(long incarnation) {
        Dot dot = new Dot(new Actor(incarnation, 1), 1);
        return Siblings.of(
                CausalContext.EMPTY.withAllUpTo(dot),
                List.of(new Sibling(dot, 1_000, encodeNumber(incarnation))));
    }

    private static StoreHint storeHint(Siblings siblings) {
        return new StoreHint(new ReplicatedRecord(siblings, 3), true);
    }

    private static Change update(LmdbTestStore store, Slot slot, Update update) {
        CompletableFuture<UpdateOutcome> outcome = new CompletableFuture<>();
        UpdateListener listener = outcome::complete;
        store.engine.update(slot, update, listener);
        assertThat(outcome.join()).isInstanceOf(UpdateOutcome.Durable.class);
        return ((UpdateOutcome.Durable) outcome.join()).change();
    }

    private static long readHintsUntil(
            AtomicBoolean done, LmdbTestStore store, AtomicReference<Key> currentKey) {
        long reads = 0;
        while (!done.get()) {
            Key key = currentKey.get();
            if (key != null) {
                CompletableFuture<RecordLookup> current = new CompletableFuture<>();
                store.engine.readWithHints(key, current::complete);
                assertThat(current.join().siblings().values()).as("%s", key).hasSize(1);
                reads++;
            }
        }
        return reads;
    }

    private static long scanUntil(AtomicBoolean done, LmdbTestStore store) {
        long scans = 0;
        do {
            int scanned = 0;
            int listed = 0;
            for (var partition : LmdbTestStore.PARTITIONER.all()) {
                scanned += store.scan(new Scan(partition, null, 1_000, 1 << 20)).entries().size();
                listed +=
                        store.scan(new Listing(partition, "shop", new byte[0], null, 1_000))
                                .entries()
                                .size();
            }
            assertThat(scanned).isEqualTo(KEYS);
            assertThat(listed).isEqualTo(KEYS);
            scans++;
        } while (!done.get());
        return scans;
    }
}

package coterie.storage.lmdb;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.await.Await;
import coterie.storage.core.EngineInternals;
import coterie.storage.core.runtime.Durability;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.row.RecordLookup;
import coterie.storage.scan.Scan;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.update.UpdateOutcome.Cause;
import coterie.storage.version.Content;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a shard whose LMDB memory map is too small, whose queue is full, or whose stored state is
 * corrupt.
 */
final class LmdbShardLimitsTest {

    private static final StorageSettings SETTINGS = StorageSettings.defaults(1).withReserveBytes(0);
    private static final int VALUE_BYTES = 32 << 10;

    @TempDir Path directory;

    @Test
    void memoryMapGrowsDuringConcurrentReadsWithoutDataLoss() throws Exception {
        try (LmdbTestStore store =
                new LmdbTestStore(
                        directory, SETTINGS.withInitialMapBytes(1 << 20), new Random(1))) {
            store.update(LmdbTestStore.key("k0"), LmdbTestStore.put(VALUE_BYTES));
            long incarnation = store.engine.incarnation();
            AtomicBoolean done = new AtomicBoolean();
            AtomicLong wrongReads = new AtomicLong();
            Thread reader =
                    Thread.ofPlatform()
                            .start(() -> {
                                while (!done.get()) {
                                    wrongReads.addAndGet(
                                            sizeOf(store.read(LmdbTestStore.key("k0")))
                                                            == VALUE_BYTES
                                                    ? 0
                                                    : 1);
                                    store.scan(
                                            new Scan(
                                                    LmdbTestStore.PARTITIONER.of(
                                                            LmdbTestStore.key("k0")),
                                                    null,
                                                    100,
                                                    1 << 20));
                                }
                            });
            List<CompletableFuture<UpdateOutcome>> outcomes = new ArrayList<>();
            for (int i = 1; i < 1_000; i++) {
                outcomes.add(
                        store.updateAsync(
                                LmdbTestStore.key("k" + i), LmdbTestStore.put(VALUE_BYTES)));
            }
            assertThat(outcomes)
                    .allMatch(outcome -> outcome.join() instanceof UpdateOutcome.Durable);
            done.set(true);
            reader.join();

            assertThat(wrongReads).hasValue(0);
            // Durable writes may not have been flushed from the log yet.
            Await.until("the map grows", () -> store.engine.statistics().mapBytes() >= 32 << 20);
            for (int i = 0; i < 1_000; i++) {
                assertThat(sizeOf(store.read(LmdbTestStore.key("k" + i)))).isEqualTo(VALUE_BYTES);
            }
            assertThat(store.engine.incarnation())
                    .as("growing the map loses no data, so the incarnation is kept")
                    .isEqualTo(incarnation);
        }
    }

    /** LMDB reads the file's end from its memory map, which moves when it is resized. */
    @Test
    void endBytesIsReadableWhileMapIsResized() throws Exception {
        try (LmdbTables tables = LmdbTables.open(directory, SETTINGS)) {
            AtomicBoolean done = new AtomicBoolean();
            Thread resizer =
                    Thread.ofPlatform()
                            .start(() -> {
                                for (long bytes = 2L << 30; !done.get(); bytes ^= 1L << 30) {
                                    tables.growMap(bytes);
                                }
                            });
            for (int i = 0; i < 20_000; i++) {
                assertThat(tables.endBytes()).isPositive();
            }
            done.set(true);
            resizer.join();
        }
    }

    private static long sizeOf(RecordLookup current) {
        return current.siblings().values().getFirst().value() instanceof Content content
                ? content.sizeBytes()
                : -1;
    }

    @Test
    void queueAtItsByteLimitRejectsUpdates() throws IOException {
        try (LmdbTestStore store =
                new LmdbTestStore(directory, SETTINGS.withQueue(1_000, 100_000), new Random(1))) {
            List<CompletableFuture<UpdateOutcome>> outcomes = new ArrayList<>();
            EngineInternals.runWithQueueLocked(
                    store.engine,
                    () -> {
                        for (int i = 0; i < 5; i++) {
                            outcomes.add(
                                    store.updateAsync(
                                            LmdbTestStore.key("k" + i),
                                            LmdbTestStore.put(VALUE_BYTES)));
                        }
                    });
            for (int i = 0; i < 5; i++) {
                UpdateOutcome outcome = outcomes.get(i).join();
                if (i < 3) {
                    assertThat(outcome).isInstanceOf(UpdateOutcome.Durable.class);
                } else {
                    assertThat(outcome).isEqualTo(new UpdateOutcome.Rejected(Cause.OVERLOADED));
                }
            }
            assertThat(store.update(LmdbTestStore.key("k"), LmdbTestStore.put(200_000)))
                    .as("an empty queue takes any update")
                    .isInstanceOf(UpdateOutcome.Durable.class);
        }
    }

    @Test
    void updatesBeyondBatchLimitGoIntoSecondCommit() throws IOException {
        try (LmdbTestStore store = new LmdbTestStore(directory, SETTINGS, new Random(1))) {
            List<CompletableFuture<UpdateOutcome>> outcomes = new ArrayList<>();
            EngineInternals.runWithQueueLocked(
                    store.engine,
                    () -> {
                        for (int i = 0; i <= EngineInternals.MAX_BATCH_UPDATES; i++) {
                            outcomes.add(
                                    store.updateAsync(
                                            LmdbTestStore.key("k" + i % 7), LmdbTestStore.put(1)));
                            if (i % 50 == 0) {
                                outcomes.add(
                                        store.updateAsync(
                                                LmdbTestStore.key("k" + i % 7),
                                                LmdbTestStore.delete()));
                            }
                        }
                    });
            outcomes.forEach(CompletableFuture::join);
            assertThat(store.engine.statistics().commits()).isEqualTo(2);
        }
    }

    @Test
    void updatesQueuedWhileWaitingForWriterPermitShareOneCommit() throws IOException {
        try (LmdbTestStore store = new LmdbTestStore(directory, SETTINGS, new Random(1))) {
            store.writerPermits.acquireUninterruptibly();
            List<CompletableFuture<UpdateOutcome>> outcomes = new ArrayList<>();
            for (int i = 0; i < 10; i++) {
                outcomes.add(store.updateAsync(LmdbTestStore.key("k" + i), LmdbTestStore.put(1)));
                Await.until("the writer is queued", store.writerPermits::hasQueuedThreads);
            }
            store.writerPermits.release();
            outcomes.forEach(CompletableFuture::join);
            assertThat(store.engine.statistics().commits()).isEqualTo(1);
            Await.until("the permit is free", () -> store.writerPermits.availablePermits() > 0);
        }
    }

    @Test
    void asyncWritesAreCommittedAfterIntervalAndAtShutdown() throws IOException {
        StorageSettings async = SETTINGS.withDurability(Durability.ASYNC, Duration.ofMillis(5));
        try (LmdbTestStore store = new LmdbTestStore(directory, async, new Random(1))) {
            store.update(LmdbTestStore.key("k0"), LmdbTestStore.put("v"));
            Await.until("the shard commits", () -> store.engine.statistics().commits() > 0);
        }
        StorageSettings hourlySync = SETTINGS.withDurability(Durability.ASYNC, Duration.ofHours(1));
        try (LmdbTestStore store = new LmdbTestStore(directory, hourlySync, new Random(2))) {
            store.update(LmdbTestStore.key("k1"), LmdbTestStore.put("v"));
            assertThat(store.engine.statistics().commits()).isZero();
        }
        try (LmdbTestStore store = new LmdbTestStore(directory, SETTINGS, new Random(3))) {
            assertThat(store.engine.statistics().keys()).isEqualTo(2);
        }
    }

    @Test
    void asyncWritesAreCommittedEarlyWhenMemtableIsFull() throws IOException {
        StorageSettings hourlySync = SETTINGS.withDurability(Durability.ASYNC, Duration.ofHours(1));
        try (LmdbTestStore store = new LmdbTestStore(directory, hourlySync, new Random(2))) {
            for (long bytes = 0; bytes <= hourlySync.memtableBytes(); bytes += 1 << 20) {
                assertThat(store.engine.statistics().commits()).isZero();
                store.update(LmdbTestStore.key("k" + bytes), LmdbTestStore.put(1 << 20));
            }
            Await.until("the shard commits", () -> store.engine.statistics().commits() > 0);
        }
    }
}

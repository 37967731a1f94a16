package coterie.storage.lmdb;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.await.Await;
import coterie.storage.core.EngineInternals;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.row.RecordLookup;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.version.Content;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Tests the limits on unflushed data in the commit log and in memory. */
@Isolated("finds threads by their names")
final class LogLimitsTest {

    private static final long MEMTABLE_BYTES = 1 << 20;
    private static final int VALUE_BYTES = 100_000;
    private static final StorageSettings SETTINGS =
            StorageSettings.defaults(1).withReserveBytes(0).withMemtableBytes(MEMTABLE_BYTES);

    @TempDir Path directory;

    private long logBytes() throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.getFileName().toString().startsWith("log-"))
                    .mapToLong(LogLimitsTest::size)
                    .sum();
        }
    }

    private static long size(Path file) {
        try {
            return Files.size(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void hotKeyDoesNotGrowLogBeyondItsLimit() throws IOException {
        try (LmdbTestStore store = new LmdbTestStore(directory, SETTINGS, new Random(1))) {
            long written = 0;
            long bound =
                    2 * EngineInternals.LOG_TO_MEMTABLE_RATIO * MEMTABLE_BYTES
                            + 2 * LogDirectory.SEGMENT_BYTES;
            while (written < 4 * bound) {
                assertThat(store.update(LmdbTestStore.key("hot"), LmdbTestStore.replace(content())))
                        .isInstanceOf(UpdateOutcome.Durable.class);
                written += VALUE_BYTES;
                assertThat(logBytes()).isLessThanOrEqualTo(bound);
            }
        }
    }

    /**
     * The first memtable starts flushing at 80% of the limit or more. Until that advances, writes
     * block when the second memtable is half full.
     */
    private static long minBytesBeforeWritesBlock(long memtableBytes) {
        return memtableBytes * 4 / 5 + memtableBytes / 2;
    }

    private static Content content() {
        return new Content("a/b", new byte[VALUE_BYTES]);
    }

    @Test
    void writesBlockAtHalfOfTheNextMemtableIfAFlushDoesNotAdvance() throws Exception {
        CountDownLatch flushLatch = new CountDownLatch(1);
        try (LmdbTestStore store = new LmdbTestStore(directory, SETTINGS, new Random(1))) {
            store.shard.threads().runOnCommitThread(() -> Await.latch(flushLatch));
            List<CompletableFuture<UpdateOutcome>> outcomes = new ArrayList<>();
            for (int i = 0; !isWaitingForLmdb(); i++) {
                CompletableFuture<UpdateOutcome> outcome =
                        store.updateAsync(
                                LmdbTestStore.key("k" + i), LmdbTestStore.put(VALUE_BYTES));
                outcomes.add(outcome);
                Await.until(
                        "the write ends or waits", () -> outcome.isDone() || isWaitingForLmdb());
            }
            long groupBytes = VALUE_BYTES + 1_000;
            assertThat(EngineInternals.unflushedBytes(store.engine))
                    .isGreaterThanOrEqualTo(minBytesBeforeWritesBlock(MEMTABLE_BYTES))
                    .isLessThan(MEMTABLE_BYTES * 3 / 2 + 2 * groupBytes);
            assertThat(store.read(LmdbTestStore.key("k0")).siblings().values()).hasSize(1);
            CompletableFuture<UpdateOutcome> blockedWrite =
                    store.updateAsync(LmdbTestStore.key("waiting"), LmdbTestStore.put(VALUE_BYTES));
            assertThat(blockedWrite).isNotDone();
            flushLatch.countDown();
            outcomes.add(blockedWrite);
            assertThat(outcomes).allMatch(future -> future.join() instanceof UpdateOutcome.Durable);
        }
    }

    /** Simulates a crash by copying the directory while the flush is blocked. */
    @Test
    void writesBeingFlushedAreStillRecoverableFromLog() throws Exception {
        CountDownLatch flushLatch = new CountDownLatch(1);
        Path copy = directory.resolve("copy");
        List<String> acknowledged = new ArrayList<>();
        StorageSettings settings = SETTINGS.withMemtableBytes(2 * LogDirectory.SEGMENT_BYTES);
        try (LmdbTestStore store =
                new LmdbTestStore(directory.resolve("shard"), settings, new Random(1))) {
            store.shard.threads().runOnCommitThread(() -> Await.latch(flushLatch));
            long targetBytes =
                    minBytesBeforeWritesBlock(settings.memtableBytes()) - 3 * VALUE_BYTES;
            // The engine's own count is valid only on the writer, which may be freezing a memtable.
            while (acknowledged.size() * (VALUE_BYTES + 1_000L) < targetBytes) {
                String name = "k" + acknowledged.size();
                assertThat(store.update(LmdbTestStore.key(name), LmdbTestStore.put(VALUE_BYTES)))
                        .isInstanceOf(UpdateOutcome.Durable.class);
                acknowledged.add(name);
            }
            copy(directory.resolve("shard"), copy);
            flushLatch.countDown();
        }
        try (LmdbTestStore store = new LmdbTestStore(copy, settings, new Random(2))) {
            assertThat(acknowledged)
                    .hasSizeGreaterThan(100)
                    .allMatch(name ->
                            store.read(LmdbTestStore.key(name)) instanceof RecordLookup.Found);
            assertThat(store.engine.statistics().corruptRecords()).isZero();
        }
    }

    private static void copy(Path from, Path to) throws IOException {
        Files.createDirectories(to);
        try (Stream<Path> files = Files.list(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(file.getFileName()));
            }
        }
    }

    private boolean isWaitingForLmdb() {
        String writer = directory.getFileName() + "-writer";
        return Thread.getAllStackTraces().entrySet().stream()
                .filter(thread -> thread.getKey().getName().equals(writer))
                .flatMap(thread -> Arrays.stream(thread.getValue()))
                .anyMatch(frame ->
                        frame.getClassName().equals(EngineInternals.FLUSHER_CLASS_NAME)
                                && frame.getMethodName().equals("awaitChunk"));
    }
}

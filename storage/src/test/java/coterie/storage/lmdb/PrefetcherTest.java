package coterie.storage.lmdb;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.storage.RecordLookup;
import coterie.storage.ShardTable;
import coterie.storage.UpdateOutcome;
import coterie.storage.binary.MalformedException;
import coterie.storage.codec.KeyCodec;
import coterie.storage.codec.RecordCodec;
import coterie.storage.core.EngineRuntime.PointRead;
import coterie.storage.core.SortedTables.Reader;
import coterie.storage.core.StorageSettings;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PrefetcherTest {
    private static final Key KEY = LmdbTestStore.key("k");
    private static final int VALUE_BYTES = 100_000;
    private static final int OVERSIZED_KEY_BYTES = 10_000;

    @TempDir Path directory;
    private LmdbTables tables;
    private Prefetcher prefetcher;
    private volatile boolean hasPageFaults = true;
    private final LinkedBlockingQueue<Runnable> mailbox = new LinkedBlockingQueue<>();
    private final List<RecordLookup> results = new ArrayList<>();

    @BeforeEach
    void openAShardWithOneRecordOfSeveralPages() throws Exception {
        StorageSettings settings = StorageSettings.defaults(1).withReserveBytes(0);
        try (LmdbTestStore store = new LmdbTestStore(directory, settings, new Random(1))) {
            assertThat(store.update(KEY, LmdbTestStore.put(VALUE_BYTES)))
                    .isInstanceOf(UpdateOutcome.Durable.class);
        }
        tables = LmdbTables.open(directory, settings);
        prefetcher = prefetcher(PrefetcherTest::recordKey);
    }

    private Prefetcher prefetcher(Function<Key, byte[]> recordKeys) {
        return new Prefetcher("shard", tables, recordKeys, mailbox::add, () -> hasPageFaults);
    }

    @AfterEach
    void close() {
        prefetcher.close();
        tables.close();
    }

    private static byte[] recordKey(Key key) {
        return KeyCodec.recordKey(LmdbTestStore.PARTITIONER.of(key), key);
    }

    private RecordLookup readStoredRecord() {
        LmdbView view = tables.view(Reader.MAILBOX);
        view.open();
        try {
            ByteBuffer stored =
                    Objects.requireNonNull(view.get(ShardTable.RECORDS, recordKey(KEY)));
            return new RecordLookup.Found(RecordCodec.decode(stored));
        } catch (MalformedException e) {
            throw new AssertionError(e);
        } finally {
            view.close();
        }
    }

    private void read(Supplier<RecordLookup> read) {
        prefetcher.read(
                new PointRead<>(
                        ShardTable.RECORDS, KEY, read, current -> current.siblings().sizeBytes()),
                results::add);
    }

    private static RecordLookup slowRead() {
        long startNanos = System.nanoTime();
        while (System.nanoTime() - startNanos < Prefetcher.SLOW_READ_NANOS) {
            Thread.onSpinWait();
        }
        return RecordLookup.Missing.MISSING;
    }

    private void triggerPrefetching() {
        read(PrefetcherTest::slowRead);
        read(PrefetcherTest::slowRead);
        results.clear();
    }

    private void runNext() throws InterruptedException {
        Runnable task = mailbox.poll(10, TimeUnit.SECONDS);
        assertThat(task).isNotNull();
        task.run();
    }

    @Test
    void readAfterTwoSlowReadsIsPrefetchedAndRunsOnMailbox() throws Exception {
        triggerPrefetching();
        read(this::readStoredRecord);
        assertThat(results).isEmpty();
        runNext();
        assertThat(results).hasSize(1);
        assertThat(results.getLast().siblings().values()).hasSize(1);
    }

    @Test
    void recordForWriteIsPrefetchedOnlyAfterSlowReads() {
        List<Key> fetched = new ArrayList<>();
        prefetcher.close();
        prefetcher =
                prefetcher(key -> {
                    fetched.add(key);
                    return recordKey(key);
                });
        prefetcher.prefetchForWrite(KEY);
        assertThat(fetched).isEmpty();

        triggerPrefetching();
        prefetcher.prefetchForWrite(KEY);

        assertThat(fetched).containsExactly(KEY);
    }

    @Test
    void isolatedSlowReadDoesNotStartPrefetching() {
        for (int i = 0; i < 3; i++) {
            read(PrefetcherTest::slowRead);
            assertThat(prefetcher.isPrefetching()).isFalse();
            recordFastReads(Prefetcher.SLOW_READ_WINDOW);
        }
        assertThat(results).hasSize(3);
    }

    @Test
    void slowReadsWithoutPageFaultsCountAsFast() {
        hasPageFaults = false;
        for (int i = 0; i < 3; i++) {
            read(PrefetcherTest::slowRead);
        }
        assertThat(prefetcher.isPrefetching()).isFalse();
        hasPageFaults = true;
        triggerPrefetching();
        hasPageFaults = false;
        for (int i = 0; i < Prefetcher.FAST_READS_TO_STOP; i++) {
            prefetcher.recordReadTime(Prefetcher.SLOW_READ_NANOS, 0);
        }
        assertThat(prefetcher.isPrefetching()).isFalse();
    }

    @Test
    void prefetchingStopsAfterEnoughFastReads() {
        triggerPrefetching();
        recordFastReads(Prefetcher.FAST_READS_TO_STOP - 1);
        assertThat(prefetcher.isPrefetching()).isTrue();
        recordFastReads(1);
        assertThat(prefetcher.isPrefetching()).isFalse();
        read(this::readStoredRecord);
        assertThat(results).hasSize(1);
        assertThat(mailbox).isEmpty();
    }

    @Test
    void slowReadThresholdGrowsWithValueSize() {
        long nanos = Prefetcher.SLOW_READ_NANOS + VALUE_BYTES * Prefetcher.NANOS_PER_BYTE;
        prefetcher.recordReadTime(nanos - 1, VALUE_BYTES);
        prefetcher.recordReadTime(nanos - 1, VALUE_BYTES);
        assertThat(prefetcher.isPrefetching()).isFalse();
        prefetcher.recordReadTime(nanos, VALUE_BYTES);
        prefetcher.recordReadTime(nanos, VALUE_BYTES);
        assertThat(prefetcher.isPrefetching()).isTrue();
    }

    @Test
    void readStillRunsWhenPrefetchFails() throws Exception {
        prefetcher.close();
        prefetcher = prefetcher(_ -> new byte[OVERSIZED_KEY_BYTES]);
        triggerPrefetching();
        read(this::readStoredRecord);
        runNext();
        assertThat(results).hasSize(1);
    }

    private void recordFastReads(int times) {
        for (int i = 0; i < times; i++) {
            prefetcher.recordReadTime(Prefetcher.SLOW_READ_NANOS - 1, 0);
        }
    }

    @Test
    void readRunsImmediatelyWhenPrefetchQueueIsFull() throws Exception {
        triggerPrefetching();
        int capacity = Prefetcher.THREADS + Prefetcher.MAX_QUEUED_READS;
        tables.withAllViewsLocked(() -> {
            for (int i = 0; i < capacity; i++) {
                read(() -> RecordLookup.Missing.MISSING);
            }
            assertThat(results).isEmpty();
            read(() -> RecordLookup.Missing.MISSING);
            assertThat(results).hasSize(1);
            assertThat(mailbox).isEmpty();
        });
        for (int i = 0; i < capacity; i++) {
            runNext();
        }
        assertThat(results).hasSize(1 + capacity);
    }

    @Test
    void readRunsImmediatelyAfterClose() {
        triggerPrefetching();
        prefetcher.close();
        read(this::readStoredRecord);
        assertThat(results).hasSize(1);
    }
}

package coterie.storage.lmdb;

import static coterie.storage.lmdb.LmdbTestStore.PARTITIONER;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.await.Await;
import coterie.storage.ChangeIndexStep;
import coterie.storage.RegisterRowUpdate;
import coterie.storage.RegisterUpdateListener;
import coterie.storage.core.Engine;
import coterie.storage.core.EngineInternals;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.lmdb.page.ReadAhead;
import coterie.storage.row.RegisterRow;
import coterie.storage.row.Stamp;
import coterie.storage.scan.DeletedRun;
import coterie.storage.scan.KeyRange;
import coterie.storage.scan.Page;
import coterie.storage.scan.RangeScan;
import coterie.storage.scan.Scan;
import coterie.storage.scan.ScrubScan;
import coterie.storage.scan.ShardTable;
import coterie.storage.update.UpdateOutcome;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Bounds how often work on data that is not in memory waits for the disk. */
class ColdDataTest {
    /** Finding the first rows of some tables, and gathering speed. */
    private static final int WAITS_TO_START = 40;

    @TempDir Path directory;
    private LmdbTestStore store;
    private final Random random = new Random(1);

    @BeforeEach
    void open() throws IOException {
        store =
                new LmdbTestStore(
                        directory, StorageSettings.defaults(1).withReserveBytes(0), new Random(1));
        store.engine.enableChecksums();
        // Runs behind the task that adds the checksums.
        var _ = store.scan(new Scan(PartitionId.of(0), null, 1, 1));
    }

    @AfterEach
    void close() {
        store.close();
    }

    /** Values have between a half and one and a half times the size. */
    private void write(int count, IntFunction<Key> keys, int valueBytes) {
        for (int from = 0; from < count; from += 500) {
            // Without a permit, the writer lets the updates gather into one group.
            store.writerPermits.acquireUninterruptibly();
            List<CompletableFuture<UpdateOutcome>> outcomes =
                    IntStream.range(from, Math.min(count, from + 500))
                            .mapToObj(i ->
                                    store.updateAsync(
                                            keys.apply(i),
                                            LmdbTestStore.put(
                                                    valueBytes / 2 + random.nextInt(valueBytes))))
                            .toList();
            store.writerPermits.release();
            assertThat(outcomes)
                    .map(CompletableFuture::join)
                    .hasOnlyElementsOfType(UpdateOutcome.Durable.class);
        }
    }

    private void load(int count, int valueBytes) {
        write(count, i -> LmdbTestStore.key("k" + i), valueBytes);
        flush();
    }

    /** A flush that began by itself would race with the counts. */
    private void flush() {
        EngineInternals.flushOnlyCurrentEntries(store.engine);
    }

    private ColdDisk evict() {
        ColdDisk disk = new ColdDisk();
        store.shard.tables().replacePageCaches(disk);
        return disk;
    }

    private static void assertLoadsTogether(ColdDisk disk, int pagesPerWait) {
        assertThat(disk.pagesRead()).isGreaterThan(2 * WAITS_TO_START);
        assertThat(disk.waits()).isLessThan(WAITS_TO_START + disk.pagesRead() / pagesPerWait);
        assertThat(disk.maxInFlight()).isLessThanOrEqualTo(4 * ReadAhead.MAX_PAGES);
    }

    @ParameterizedTest
    @CsvSource({"500, 1000", "300, 3000", "300, 30000"})
    void backupLoadsAhead(int keys, int valueBytes) throws IOException {
        load(keys, valueBytes);
        ColdDisk disk = evict();

        try (DirectorySnapshot snapshot =
                DirectorySnapshot.prepare(directory, List.of(store.shard))) {
            snapshot.flush();
            snapshot.writeShard(0, OutputStream.nullOutputStream());
        }

        assertLoadsTogether(disk, 16);
    }

    @ParameterizedTest
    @ValueSource(ints = 500)
    void scanInShortStepsKeepsItsSpeed(int keys) {
        load(keys, 1_000);
        ColdDisk disk = evict();

        int found = 0;
        for (PartitionId partition : PARTITIONER.all()) {
            Key after = null;
            do {
                Page<Scan.Entry, Key> page = store.scan(new Scan(partition, after, 16, 1 << 20));
                found += page.entries().size();
                after = page.resumeAfter();
            } while (after != null);
        }

        assertThat(found).isEqualTo(keys);
        assertLoadsTogether(disk, 16);
    }

    @ParameterizedTest
    @ValueSource(ints = 500)
    void scrubLoadsAhead(int keys) {
        load(keys, 1_000);
        ColdDisk disk = evict();

        ScrubScan step = new ScrubScan(ScrubScan.Action.CHECK_ROWS, ShardTable.RECORDS);
        for (byte[] next = step.from(); next != null; ) {
            next = store.scan(step.continuedAt(next)).next();
        }

        assertLoadsTogether(disk, 16);
    }

    @ParameterizedTest
    @ValueSource(ints = 500)
    void compactionLoadsAhead(int keys) throws IOException {
        load(keys, 1_000);
        ColdDisk disk = evict();

        Compaction compaction =
                new Compaction(
                        store.shard.tables(),
                        directory,
                        store.shard.settings(),
                        store.shard.diskSpace());
        while (!compaction.step()) {}

        assertLoadsTogether(disk, 16);
    }

    private static Key inCollection(int number) {
        return Key.of("shop" + Key.COLLECTIONS_SUFFIX, ("c/" + number).getBytes(UTF_8));
    }

    private int readRange(Key sample, String prefix, boolean reverse, int limit) {
        return store.scan(rangeScan(sample, prefix, reverse, limit)).entries().size();
    }

    private static RangeScan.OfRecords rangeScan(
            Key sample, String prefix, boolean reverse, int limit) {
        KeyRange range =
                new KeyRange(
                        sample.bucket(),
                        PARTITIONER.of(sample),
                        prefix.getBytes(UTF_8),
                        null,
                        null,
                        reverse);
        return new RangeScan.OfRecords(range, limit, 16 << 20, DeletedRun.UNLIMITED);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void rangeReadThroughTheIndexLoadsItsRowsTogether(boolean reverse) {
        load(8_000, 1_000);
        ColdDisk disk = evict();

        assertThat(readRange(LmdbTestStore.key("k"), "", reverse, 500)).isEqualTo(500);

        assertLoadsTogether(disk, 32);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void rangeReadOfACollectionLoadsAhead(boolean reverse) {
        write(1_000, i -> inCollection(i), 1_000);
        flush();
        ColdDisk disk = evict();

        assertThat(readRange(inCollection(0), "c/", reverse, 1_000)).isEqualTo(1_000);

        assertLoadsTogether(disk, 32);
    }

    @Test
    void shortRangeReadLoadsLittle() {
        load(5_000, 1_000);
        write(1_000, i -> inCollection(i), 1_000);
        flush();

        ColdDisk disk = evict();
        assertThat(readRange(inCollection(0), "c/", false, 3)).isEqualTo(3);
        assertThat(disk.pagesRead()).as("each was needed").isEqualTo(disk.waits());

        disk = evict();
        assertThat(readRange(LmdbTestStore.key("k"), "", false, 3)).isEqualTo(3);
        assertThat(disk.pagesRead())
                .as("three tables of three levels, and three rows")
                .isLessThanOrEqualTo(3 * 3 + 3 * 3);
    }

    @ParameterizedTest
    @CsvSource({"2000, new", "2000, k"})
    void writesAndTheirFlushLoadTheirPagesTogether(int keys, String prefix) {
        load(keys, 1_000);
        int writes = keys / 20;

        ColdDisk disk = evict();
        write(writes, i -> LmdbTestStore.key(prefix + i), 1_000);
        if (prefix.equals("new")) {
            assertThat(disk.pagesRead()).as("only blocks of checksums").isLessThan(writes / 4);
            assertThat(disk.waits()).isLessThan(WAITS_TO_START);
        } else {
            assertLoadsTogether(disk, 32);
        }

        disk = evict();
        flush();
        assertLoadsTogether(disk, 8);
    }

    /** Few blocks of checksums are exactly full, so most need several new keys to split. */
    @ParameterizedTest
    @ValueSource(ints = 2_000)
    void flushLoadsThePagesForSplitsOfChecksumBlocksTogether(int keys) {
        load(keys, 1_000);
        write(keys / 10, i -> LmdbTestStore.key("new" + i), 1_000);
        ColdDisk disk = evict();

        // In one transaction, because each chunk adds its own waits, and timing decides their
        // number.
        try (Engine.Flush flush = store.engine.flush()) {
            Await.until("the flush is done", flush::isDone);
        }

        assertLoadsTogether(disk, 16);
    }

    /**
     * A full checkpoint of the Merkle trees does this to the previous one, while writes may wait.
     */
    @ParameterizedTest
    @ValueSource(ints = 200)
    void clearingATableOfLargeRowsLoadsAhead(int rows, @TempDir Path other) throws IOException {
        try (LmdbTables tables = LmdbTables.open(other, StorageSettings.defaults(1))) {
            tables.commit(transaction -> {
                for (int i = 0; i < rows; i++) {
                    transaction.putOrRemove(
                            ShardTable.TREES, ("r" + i).getBytes(UTF_8), new byte[4_000]);
                }
            });
            ColdDisk disk = new ColdDisk();
            tables.replacePageCaches(disk);

            tables.commit(transaction -> transaction.clear(ShardTable.TREES));

            assertLoadsTogether(disk, 16);
        }
    }

    private void updateRegisters(int count, String suffix, boolean removes) {
        for (int from = 0; from < count; from += 500) {
            store.writerPermits.acquireUninterruptibly();
            List<CompletableFuture<Boolean>> outcomes =
                    IntStream.range(from, Math.min(count, from + 500))
                            .mapToObj(i -> updateRegister(scattered(suffix, i), removes))
                            .toList();
            store.writerPermits.release();
            assertThat(outcomes).allMatch(CompletableFuture::join);
        }
    }

    /** Consecutive numbers are far apart in the indexes, whose long rows fill many pages. */
    private static Key scattered(String suffix, int number) {
        return LmdbTestStore.key(Integer.reverse(number) + suffix + "-".repeat(300));
    }

    private CompletableFuture<Boolean> updateRegister(Key key, boolean removes) {
        RegisterRowUpdate<Boolean> update =
                RegisterRowUpdate.of(rows -> {
                    if (removes) {
                        rows.remove(key);
                    } else if (rows.get(key) instanceof RegisterRow.Missing) {
                        rows.put(key, new byte[500], true);
                    } else {
                        rows.replace(key, new byte[600]);
                    }
                    return true;
                });
        CompletableFuture<Boolean> outcome = new CompletableFuture<>();
        store.engine.updateRegisters(
                PARTITIONER.of(key),
                removes ? update.removing(List.of(key)) : update.reading(List.of(key)),
                listenerOf(outcome));
        return outcome;
    }

    private static RegisterUpdateListener<Boolean> listenerOf(CompletableFuture<Boolean> outcome) {
        return RegisterUpdateListener.of(outcome::complete, () -> outcome.cancel(false));
    }

    @ParameterizedTest
    @CsvSource("1000, new, false")
    void updatesOfStrongKeysLoadTheirPagesTogether(int keys, String suffix, boolean removes) {
        updateRegisters(keys, "old", false);
        flush();
        ColdDisk disk = evict();

        updateRegisters(keys / 20, suffix, removes);

        assertLoadsTogether(disk, 32);
    }

    private boolean buildFeedStep() {
        CompletableFuture<Boolean> isComplete = new CompletableFuture<>();
        store.engine.buildChangeIndex(
                new ChangeIndexStep("shop", 1, _ -> Stamp.NONE), listenerOf(isComplete));
        return isComplete.join();
    }

    @ParameterizedTest
    @ValueSource(ints = 1_000)
    void feedIsBuiltAndKeptWithoutAWaitForEachKey(int keys) {
        write(keys, i -> scattered("", i), 1_000);
        flush();
        ColdDisk disk = evict();

        while (!buildFeedStep()) {}
        assertLoadsTogether(disk, 8);

        flush();
        disk = evict();
        write(keys / 20, i -> scattered("", i), 1_000);
        assertLoadsTogether(disk, 32);
    }

    @ParameterizedTest
    @CsvSource("50, false")
    void shortRangeReadsOfManyClientsLoadTheirPagesTogether(int collections, boolean reverse) {
        IntFunction<Key> keys =
                i ->
                        Key.of(
                                "shop" + Key.COLLECTIONS_SUFFIX,
                                (i % collections + "/" + i).getBytes(UTF_8));
        write(20 * collections, keys, 1_000);
        flush();
        ColdDisk disk = evict();
        List<CompletableFuture<Integer>> sizes = new ArrayList<>();

        // The first read waits for its view until all are queued.
        store.shard
                .tables()
                .withAllViewsLocked(() -> {
                    for (int i = 0; i < collections; i++) {
                        CompletableFuture<Integer> size = new CompletableFuture<>();
                        store.engine.scan(
                                rangeScan(keys.apply(i), i + "/", reverse, 5),
                                page -> size.complete(page.entries().size()));
                        sizes.add(size);
                    }
                });

        assertThat(sizes).map(CompletableFuture::join).containsOnly(5);
        assertLoadsTogether(disk, 8);
        assertThat(disk.pagesRead())
                .as("far less than the whole collections")
                .isLessThan(6 * collections);
    }

    /** The same bounds with more data, where a wait for each row would far exceed them. */
    @Nested
    @Tag("ci")
    class LargeStores {

        @ParameterizedTest
        @CsvSource({"5000, 1000", "20000, 100", "3000, 3000"})
        void backup(int keys, int valueBytes) throws IOException {
            backupLoadsAhead(keys, valueBytes);
        }

        @Test
        void scan() {
            scanInShortStepsKeepsItsSpeed(5_000);
        }

        @Test
        void scrub() {
            scrubLoadsAhead(5_000);
        }

        @Test
        void compaction() throws IOException {
            compactionLoadsAhead(5_000);
        }

        @ParameterizedTest
        @ValueSource(strings = {"new", "k"})
        void writesAndTheirFlush(String prefix) {
            writesAndTheirFlushLoadTheirPagesTogether(20_000, prefix);
        }

        @Test
        void splitsOfChecksumBlocks() {
            flushLoadsThePagesForSplitsOfChecksumBlocksTogether(20_000);
        }

        @Test
        void clearingATable(@TempDir Path other) throws IOException {
            clearingATableOfLargeRowsLoadsAhead(2_000, other);
        }

        @ParameterizedTest
        @CsvSource({"new, false", "old, false", "old, true"})
        void updatesOfStrongKeys(String suffix, boolean removes) {
            updatesOfStrongKeysLoadTheirPagesTogether(10_000, suffix, removes);
        }

        @Test
        void feed() {
            feedIsBuiltAndKeptWithoutAWaitForEachKey(10_000);
        }

        @ParameterizedTest
        @ValueSource(booleans = {false, true})
        void shortRangeReadsOfManyClients(boolean reverse) {
            shortRangeReadsOfManyClientsLoadTheirPagesTogether(500, reverse);
        }
    }
}

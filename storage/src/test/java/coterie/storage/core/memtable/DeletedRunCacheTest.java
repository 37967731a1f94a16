package coterie.storage.core.memtable;

import static coterie.storage.RegisterRowProbe.TOMBSTONES;
import static coterie.storage.RegisterRowProbe.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.EngineHarness;
import coterie.storage.EngineProbe;
import coterie.storage.RegisterRowProbe;
import coterie.storage.core.SimulatedHarness;
import coterie.storage.core.read.RangePageBuilder;
import coterie.storage.core.runtime.Durability;
import coterie.storage.core.tables.KeyedHash;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.RegisterRow;
import coterie.storage.row.Stamp;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.DeletedRun;
import coterie.storage.scan.KeyRange;
import coterie.storage.scan.Page;
import coterie.storage.scan.RangeEntry;
import coterie.storage.scan.RangeScan;
import coterie.storage.scan.ShardTable;
import coterie.storage.update.DropRecord;
import coterie.storage.update.ExpectedVersion;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that cached runs of deleted keys always equal the rows, and the cache's limits. */
class DeletedRunCacheTest {
    private static final int KEYS = 400;
    private static final PartitionId PARTITION = EngineHarness.PARTITIONER.of(key(0));

    private final SplittableRandom random = new SplittableRandom(1);
    private final DeletedRunCache cache = new DeletedRunCache(new KeyedHash(1));

    private static Key key(int number) {
        return Key.of("b@", bytes("c/" + (100_000 + number)));
    }

    @ParameterizedTest
    @EnumSource(Durability.class)
    void runsMatchTheRowsAcrossWritesPurgesAndFlushes(Durability durability) {
        try (SimulatedHarness harness =
                new SimulatedHarness(EngineHarness.Bounds.GENEROUS, durability)) {
            EngineProbe probe = new EngineProbe(harness);
            for (int i = 0; i < KEYS; i += 2) {
                changeRegister(harness, key(i));
                changeRecord(probe, key(i));
            }
            for (int step = 0; step < 400; step++) {
                // The record comes last, because a register's sync would also sync the record.
                changeRegister(harness, key(random.nextInt(KEYS)));
                changeRecord(probe, key(random.nextInt(KEYS)));
                checkRandomRange(
                        (range, maxRun) ->
                                probe.scan(new RangeScan.OfRecords(range, KEYS, 1 << 20, maxRun)),
                        row ->
                                row.value().siblings().isAbsent()
                                        ? VersionDigest.of(row.key(), row.value().siblings(), 1)
                                        : VersionDigest.NONE);
                checkRandomRange(
                        (range, maxRun) -> probe.scan(registerScan(range, maxRun)).page(),
                        row -> {
                            Stamp stamp =
                                    TOMBSTONES.stampIfDeleted(0, (RegisterRow.Present) row.value());
                            return stamp == null ? VersionDigest.NONE : stamp.digest(row.key());
                        });
                if (step % 70 == 0) {
                    harness.requestFlush();
                }
            }
        }
    }

    private static RangeScan.OfRegisters registerScan(KeyRange range, int maxRun) {
        return new RangeScan.OfRegisters(range, KEYS, 1 << 20, maxRun, TOMBSTONES);
    }

    private void changeRegister(EngineHarness harness, Key key) {
        String text = random.nextInt(60) == 0 ? "live" : "deleted " + random.nextInt();
        new RegisterRowProbe(harness)
                .update(
                        PARTITION,
                        random.nextInt(5) == 0
                                ? RegisterRowProbe.remove(key)
                                : RegisterRowProbe.put(key, text));
    }

    private void changeRecord(EngineProbe probe, Key key) {
        StoredRecord record = probe.store(key, EngineProbe.write(null, "v"));
        if (random.nextInt(5) == 0) {
            probe.update(key, new DropRecord(ExpectedVersion.of(key, record)));
        } else if (random.nextInt(60) > 0) {
            probe.store(key, EngineProbe.delete());
        }
    }

    /** Compares the pages with runs against one page of single keys, which bypasses the cache. */
    private <V> void checkRandomRange(
            BiFunction<KeyRange, Integer, Page<RangeEntry<V>, Key>> scan,
            Function<RangeEntry.Stored<V>, VersionDigest> digestIfDeleted) {
        KeyRange range =
                new KeyRange(
                        "b@",
                        PARTITION,
                        bytes(random.nextBoolean() ? "c/" : ""),
                        random.nextInt(4) == 0 ? key(random.nextInt(KEYS)).bytes() : null,
                        random.nextInt(4) == 0 ? key(random.nextInt(KEYS)).bytes() : null,
                        random.nextBoolean());
        int maxRun = random.nextInt(4) == 0 ? random.nextInt(1, 150) : DeletedRun.UNLIMITED;
        List<Object> actual = new ArrayList<>();
        for (KeyRange rest = range; rest != null; ) {
            Page<RangeEntry<V>, Key> page = scan.apply(rest, maxRun);
            page.entries()
                    .forEach(entry ->
                            actual.add(
                                    entry instanceof RangeEntry.Deleted<V> deleted
                                            ? deleted.run()
                                            : entry.key()));
            rest = page.resumeAfter() == null ? null : rest.after(page.resumeAfter().bytes());
        }
        List<Object> expected = new ArrayList<>();
        for (RangeEntry<V> entry : scan.apply(range, DeletedRun.DISABLED).entries()) {
            VersionDigest digest = digestIfDeleted.apply((RangeEntry.Stored<V>) entry);
            if (digest.isNone()) {
                expected.add(entry.key());
            } else if (!expected.isEmpty()
                    && expected.getLast() instanceof DeletedRun run
                    && run.keys() < maxRun) {
                expected.set(
                        expected.size() - 1,
                        new DeletedRun(run.keys() + 1, run.digest().plus(digest)));
            } else {
                expected.add(new DeletedRun(1, digest));
            }
        }
        assertThat(actual).isEqualTo(expected);
    }

    @Test
    void purgedRowsInTheMemtableAreReadOnceInBoundedPages() {
        try (SimulatedHarness harness = new SimulatedHarness(EngineHarness.Bounds.GENEROUS)) {
            RegisterRowProbe probe = new RegisterRowProbe(harness);
            int purged = RangePageBuilder.MAX_DELETED_ROWS_READ;
            probe.update(
                    PARTITION,
                    rows -> {
                        IntStream.rangeClosed(0, purged)
                                .forEach(i -> rows.put(key(i), bytes("live"), true));
                        IntStream.range(0, purged).forEach(i -> rows.remove(key(i)));
                        return true;
                    });
            var scan =
                    registerScan(
                            new KeyRange("b@", PARTITION, bytes("c/"), null, null, false),
                            DeletedRun.UNLIMITED);

            assertThat(probe.scan(scan).page().resumeAfter()).isEqualTo(key(purged - 1));
            assertThat(probe.scan(scan).page().entries())
                    .map(RangeEntry::key)
                    .containsExactly(key(purged));
        }
    }

    private static byte[] row(int number) {
        return ByteBuffer.allocate(400).putInt(number).array();
    }

    private DeletedRunCache.Session open(long generation) {
        return cache.open(ShardTable.RECORDS, row(0), row(Integer.MAX_VALUE), generation);
    }

    private RunTree block(int first, int rows) {
        return RunTree.of(
                new RunTree.Block(
                        row(first),
                        row(first + rows - 1),
                        rows,
                        rows,
                        VersionDigest.NONE,
                        random.nextInt()));
    }

    private long cachedRowsFrom(int number, long generation) {
        try (DeletedRunCache.Session session = open(generation)) {
            RunTree run = session.startingAt(row(number), false);
            return run == null ? 0 : run.total().rows();
        }
    }

    @Test
    void blockThatChangesDuringTheScanIsNotCached() {
        try (DeletedRunCache.Session session = open(0)) {
            cache.onRecordChanged(row(70));
            session.add(block(0, 64).followedBy(block(64, 64)).followedBy(block(128, 10)));
        }
        assertThat(List.of(0, 64, 128))
                .map(first -> cachedRowsFrom(first, 0))
                .containsExactly(64L, 0L, 10L);
        assertThat(cachedRowsFrom(0, 1)).as("in another generation").isZero();
    }

    @Test
    void nothingIsCachedAfterTooManyConcurrentChanges() {
        try (DeletedRunCache.Session session = open(0)) {
            for (int i = 0; i <= DeletedRunCache.MAX_CONCURRENT_CHANGES; i++) {
                cache.onRecordChanged(row(100));
            }
            cache.onRecordChanged(row(1));
            session.add(block(0, 64));
        }
        assertThat(cache.heapBytes()).isZero();
    }

    @Test
    void fullCacheDropsShortRunsAndKeepsALongOne() {
        int rows = 400_000;
        try (DeletedRunCache.Session session = open(0)) {
            RunTree run = block(0, 64);
            for (int first = 64; first < rows; first += 64) {
                run = run.followedBy(block(first, 64));
            }
            assertThat(RunTree.heapBytes(run)).isGreaterThan(DeletedRunCache.MAX_HEAP_BYTES);
            session.add(run);
            session.add(block(2 * rows, DeletedRunCache.MIN_RUN_ROWS));
        }
        assertThat(cache.heapBytes()).isLessThan(DeletedRunCache.MAX_HEAP_BYTES);
        assertThat(cachedRowsFrom(0, 0)).isEqualTo(rows);
        assertThat(cachedRowsFrom(2 * rows, 0)).isZero();
    }
}

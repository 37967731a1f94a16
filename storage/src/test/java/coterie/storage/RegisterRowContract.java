package coterie.storage;

import static coterie.storage.EngineHarness.PARTITIONER;
import static coterie.storage.RegisterRowProbe.CORRUPT;
import static coterie.storage.RegisterRowProbe.MISSING;
import static coterie.storage.RegisterRowProbe.bytes;
import static coterie.storage.RegisterRowProbe.put;
import static coterie.storage.RegisterRowProbe.readRow;
import static coterie.storage.RegisterRowProbe.remove;
import static coterie.storage.RegisterRowProbe.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.EngineHarness.Bounds;
import coterie.storage.RegisterRowProbe.RecordingRowListener;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.RegisterRow;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.Listing;
import coterie.storage.scan.Page;
import coterie.storage.scan.RangeEntry;
import coterie.storage.scan.RegisterListing;
import coterie.storage.scan.RegisterLookup;
import coterie.storage.scan.RegisterRowScan;
import coterie.storage.scan.Scan;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.update.UpdateOutcome.Cause;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Contract tests for register rows, the stored state of strong keys, which every {@link
 * StorageEngine} must pass.
 */
public abstract class RegisterRowContract {

    private static final Key KEY = EngineProbe.key("k");
    private static final PartitionId PARTITION = PARTITIONER.of(KEY);

    /** Keys in {@link #PARTITION}, sorted by name. */
    private static final List<Key> KEYS =
            IntStream.range(100, 200)
                    .mapToObj(i -> EngineProbe.key("k" + i))
                    .filter(key -> PARTITIONER.of(key).equals(PARTITION))
                    .limit(20)
                    .toList();

    private EngineHarness harness;
    private RegisterRowProbe probe;
    private int appliedCount;

    /** Creates and opens an empty shard. */
    protected abstract EngineHarness open(Bounds bounds);

    @BeforeEach
    void openEngine() {
        harness = open(Bounds.GENEROUS);
        probe = new RegisterRowProbe(harness);
    }

    @AfterEach
    void close() {
        harness.close();
    }

    private void reopen(Bounds bounds) {
        harness.close();
        harness = open(bounds);
        probe = new RegisterRowProbe(harness);
    }

    private List<String> listedKeys() {
        return probe.listAll(PARTITION, KEY.bucket(), "", 3);
    }

    private static String name(Key key) {
        return text(new RegisterRow.Present(key.bytes()));
    }

    private String putPartitionRow(String text) {
        return probe.update(
                PARTITION,
                rows -> {
                    String before = text(rows.partitionRow());
                    rows.putPartitionRow(bytes(text));
                    return before;
                });
    }

    @Test
    void durableRowsSurviveCrashAndRestart() {
        assertThat(probe.read(KEY)).containsExactly(MISSING, MISSING);
        assertThat(putPartitionRow("epoch 1")).isEqualTo(MISSING);
        assertThat(probe.update(PARTITION, put(KEY, "one"))).isEqualTo(MISSING);
        assertThat(probe.read(KEY)).containsExactly("epoch 1", "one");
        harness.crash();
        assertThat(probe.read(KEY)).containsExactly("epoch 1", "one");

        assertThat(probe.update(PARTITION, put(KEY, "two"))).isEqualTo("one");
        assertThat(putPartitionRow("")).isEqualTo("epoch 1");
        harness.restart();
        assertThat(probe.read(KEY)).containsExactly("", "two");

        assertThat(probe.update(PARTITION, remove(KEY))).isEqualTo("two");
        harness.crash();
        assertThat(probe.read(KEY)).containsExactly("", MISSING);
        assertThat(listedKeys()).isEmpty();
    }

    @Test
    void updatesInOneBatchSeeEarlierChanges() {
        List<RecordingRowListener<String>> listeners = new ArrayList<>();
        harness.withWriterBlocked(() -> {
            for (int i = 0; i < 5; i++) {
                listeners.add(probe.send(PARTITION, put(KEY, "v" + i)));
            }
            listeners.add(probe.send(PARTITION, remove(KEY)));
            listeners.add(probe.send(PARTITION, readRow(KEY)));
        });

        assertThat(listeners)
                .extracting(probe::awaitResult)
                .containsExactly(MISSING, "v0", "v1", "v2", "v3", "v4", MISSING);
        assertThat(listedKeys()).isEmpty();
    }

    @Test
    void keyRowAndPartitionRowAreReadAtomically() {
        List<RecordingRowListener<Boolean>> listeners = new ArrayList<>();
        for (int i = 0; i < 2_000; i++) {
            byte[] content = bytes("v" + i);
            listeners.add(
                    probe.send(
                            PARTITION,
                            rows -> {
                                rows.putPartitionRow(content);
                                rows.put(KEY, content, false);
                                return true;
                            }));
            List<String> read = probe.read(KEY);
            assertThat(read.getFirst()).isEqualTo(read.getLast());
        }
        assertThat(listeners).extracting(probe::awaitResult).containsOnly(true);
    }

    @Test
    void registerRowsAndRecordsAreIndependent() {
        EngineProbe recordProbe = new EngineProbe(harness);
        StoredRecord record = recordProbe.store(KEY, EngineProbe.write(null, "v"));
        probe.update(PARTITION, put(KEYS.getFirst(), "register"));

        assertThat(probe.read(KEY)).containsExactly(MISSING, MISSING);
        assertThat(listedKeys()).containsExactly(name(KEYS.getFirst()));
        assertThat(recordProbe.readExisting(KEY)).isEqualTo(record);
        assertThat(recordProbe.read(KEYS.getFirst())).isEqualTo(RecordLookup.Missing.MISSING);
        assertThat(recordProbe.scanAll(PARTITION, 10, 1 << 20)).hasSize(1);
        assertThat(recordProbe.listAll(PARTITION, KEY.bucket(), new byte[0], null, 10)).hasSize(1);
        assertThat(recordProbe.tombstones(PARTITION, 10)).isEmpty();
        assertThat(harness.engine().statistics().keys()).isEqualTo(1);
    }

    @Test
    void corruptRowIsReportedAndRepairedByOverwriting() {
        putPartitionRow("partition state");
        probe.update(PARTITION, put(KEY, "one"));
        harness.corruptRegisterRow(PARTITION, KEY);
        assertThat(probe.read(KEY)).containsExactly("partition state", CORRUPT);
        assertThat(probe.scanAll(PARTITION, 10, 1 << 20))
                .singleElement()
                .isEqualTo(new RegisterRowScan.Entry(KEY, RegisterRow.Corrupt.CORRUPT));
        assertThat(listedKeys()).containsExactly(name(KEY));
        assertThat(harness.engine().statistics().corruptRecords()).isPositive();

        assertThat(probe.update(PARTITION, put(KEY, "two"))).isEqualTo(CORRUPT);
        harness.corruptRegisterRow(PARTITION, null);
        assertThat(probe.read(KEY)).containsExactly(CORRUPT, "two");
        assertThat(putPartitionRow("repaired")).isEqualTo(CORRUPT);
        harness.crash();
        assertThat(probe.read(KEY)).containsExactly("repaired", "two");
        assertThat(listedKeys()).containsExactly(name(KEY));
    }

    @Test
    void listingReturnsOnlyListedKeysInByteOrder() {
        for (Key key : KEYS.reversed()) {
            probe.update(PARTITION, put(key, "v"));
        }
        Key other = Key.of("b2", KEY.bytes());
        probe.update(PARTITIONER.of(other), put(other, "v"));
        assertThat(listedKeys())
                .containsExactlyElementsOf(KEYS.stream().map(RegisterRowContract::name).toList());
        harness.restart();

        Key unlistedKey = KEYS.get(4);
        probe.update(PARTITION, remove(KEYS.get(5)));
        probe.update(
                PARTITION,
                rows -> {
                    rows.put(unlistedKey, bytes("v"), false);
                    return true;
                });
        assertThat(listedKeys())
                .hasSize(KEYS.size() - 2)
                .doesNotContain(name(unlistedKey), name(KEYS.get(5)));
        assertThat(probe.read(unlistedKey)).containsExactly(MISSING, "v");
        probe.update(PARTITION, put(unlistedKey, "v"));
        assertThat(listedKeys()).contains(name(unlistedKey));

        String prefix = name(KEYS.getLast());
        assertThat(probe.listAll(PARTITION, KEY.bucket(), prefix, 1)).containsExactly(prefix);
        assertThat(probe.listAll(PARTITION, KEY.bucket(), "z", 1)).isEmpty();
    }

    @Test
    void replacingARowDoesNotChangeWhetherItIsListed() {
        Key listedKey = KEYS.get(0);
        Key unlistedKey = KEYS.get(1);
        probe.update(
                PARTITION,
                rows -> {
                    rows.put(listedKey, bytes("old"), true);
                    rows.put(unlistedKey, bytes("old"), false);
                    return true;
                });
        harness.restart();
        probe.update(
                PARTITION,
                rows -> {
                    rows.replace(listedKey, bytes("new"));
                    rows.replace(unlistedKey, bytes("new"));
                    return true;
                });

        assertThat(listedKeys()).containsExactly(name(listedKey));
        assertThat(probe.read(listedKey)).containsExactly(MISSING, "new");
        assertThat(probe.read(unlistedKey)).containsExactly(MISSING, "new");
    }

    @Test
    void listingWithACursorBeforeThePrefixStartsAtThePrefix() {
        probe.update(PARTITION, put(KEYS.get(0), "v"));
        probe.update(PARTITION, put(KEYS.get(1), "v"));
        byte[] prefix = KEYS.get(1).bytes();
        Listing keys = new Listing(PARTITION, KEY.bucket(), prefix, bytes("a"), 9);
        assertThat(probe.list(keys, 1 << 20).page().entries())
                .extracting(RangeEntry::key)
                .containsExactly(KEYS.get(1));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 1 << 20})
    void lookupReturnsOnlyRowsWithTheGivenHashes(long maxBytes) {
        KEYS.forEach(key -> probe.update(PARTITION, put(key, "v")));
        List<Key> expected = KEYS.stream().sorted(Scan.ORDER).skip(1).toList();
        long[] hashes =
                LongStream.concat(LongStream.of(0), expected.stream().mapToLong(Key::hash))
                        .toArray();

        List<Key> found = new ArrayList<>();
        Key after = null;
        do {
            Page<RegisterRowScan.Entry, Key> page =
                    probe.scan(new RegisterLookup(PARTITION, hashes, after, maxBytes));
            page.entries().forEach(entry -> found.add(entry.key()));
            after = page.resumeAfter();
        } while (after != null);

        assertThat(found).isEqualTo(expected).hasSizeGreaterThan(1);
    }

    @Test
    void listingPageIncludesRowsAndRespectsTheByteLimit() {
        putPartitionRow("partition state");
        KEYS.forEach(key -> probe.update(PARTITION, put(key, "value of " + name(key))));
        Listing keys = new Listing(PARTITION, KEY.bucket(), new byte[0], null, KEYS.size());

        RegisterListing.Result fullPage = probe.list(keys, 1 << 20);
        assertThat(text(fullPage.partitionRow())).isEqualTo("partition state");
        assertThat(fullPage.page().entries())
                .extracting(entry -> text(RangeModel.valueOf(entry)))
                .containsExactlyElementsOf(
                        KEYS.stream().map(key -> "value of " + name(key)).toList());
        assertThat(fullPage.page().resumeAfter()).isNull();

        RegisterListing.Result smallPage = probe.list(keys, 1);
        assertThat(smallPage.page().entries()).hasSize(1);
        assertThat(smallPage.page().resumeAfter()).isEqualTo(KEYS.getFirst());
    }

    @Test
    void pagedScanReturnsEveryKeyRowOfThePartition() {
        putPartitionRow("partition state");
        for (int i = 0; i < 30; i++) {
            Key key = EngineProbe.key("s" + i);
            probe.update(PARTITIONER.of(key), put(key, "v" + i));
            if (i == 15) {
                harness.restart();
            }
        }
        List<Key> keys = new ArrayList<>();
        for (PartitionId partition : PARTITIONER.all()) {
            List<RegisterRowScan.Entry> entries = probe.scanAll(partition, 4, 1 << 20);
            assertThat(entries)
                    .extracting(RegisterRowScan.Entry::key)
                    .isSortedAccordingTo(Scan.ORDER);
            for (RegisterRowScan.Entry entry : entries) {
                assertThat(PARTITIONER.of(entry.key())).isEqualTo(partition);
                assertThat(text(entry.row())).isEqualTo("v" + name(entry.key()).substring(1));
                keys.add(entry.key());
            }
        }
        assertThat(keys).hasSize(30).doesNotHaveDuplicates();
        assertThat(harness.engine().statistics().corruptRecords()).isZero();
        assertThat(probe.scan(new RegisterRowScan(PARTITION, null, 9, 1)).entries()).hasSize(1);
    }

    @Test
    void updateIsDroppedWhenItsCallerStoppedWaiting() {
        assertThat(
                        probe.awaitFailure(
                                probe.send(PARTITION, RegisterRowUpdate.of(put(KEY, "v")), false)))
                .isEqualTo(new UpdateOutcome.Rejected(Cause.EXPIRED));
        assertThat(probe.read(KEY)).containsExactly(MISSING, MISSING);
    }

    @Test
    void updatesBeyondTheQueueLimitAreRejectedAsOverloaded() {
        reopen(new Bounds(8, Bounds.GENEROUS.capacityBytes(), Bounds.GENEROUS.hintBytes()));
        List<RecordingRowListener<String>> listeners = new ArrayList<>();
        harness.withWriterBlocked(() -> {
            for (Key key : KEYS) {
                listeners.add(probe.send(PARTITION, put(key, "v")));
            }
        });

        assertThat(listeners.subList(0, 8)).extracting(probe::awaitResult).containsOnly(MISSING);
        assertThat(listeners.subList(8, listeners.size()))
                .extracting(probe::awaitFailure)
                .containsOnly(new UpdateOutcome.Rejected(Cause.OVERLOADED));
        assertThat(probe.scanAll(PARTITION, 99, 1 << 20)).hasSize(8);
    }

    @Test
    void fullDiskRejectsUpdatesThatCannotUseReservedSpace() {
        reopen(new Bounds(64, 1 << 20, Bounds.GENEROUS.hintBytes()));
        int written = 0;
        RecordingRowListener<Boolean> last =
                probe.send(PARTITION, largeUpdate(written, false), true);
        while (!probe.hasFailed(last) && written < 1_000) {
            written++;
            last = probe.send(PARTITION, largeUpdate(written, false), true);
        }
        assertThat(probe.awaitFailure(last)).isEqualTo(new UpdateOutcome.Rejected(Cause.FULL));
        assertThat(appliedCount).as("updates applied").isEqualTo(written);

        assertThat(probe.awaitResult(probe.send(PARTITION, largeUpdate(written, true), true)))
                .isTrue();
        harness.expandDisk();
        assertThat(probe.awaitResult(probe.send(PARTITION, largeUpdate(written + 1, false), true)))
                .isTrue();
    }

    /** Returns an update that writes a 100 KB row in the numbered bucket. */
    private RegisterRowUpdate<Boolean> largeUpdate(int bucket, boolean canUseReservedSpace) {
        byte[] content = new byte[100_000];
        Key key =
                IntStream.range(0, 99)
                        .mapToObj(i -> Key.of("b" + bucket, bytes("k" + i)))
                        .filter(candidate -> PARTITIONER.of(candidate).equals(PARTITION))
                        .findFirst()
                        .orElseThrow();
        return RegisterRowUpdate.of(
                content.length,
                canUseReservedSpace,
                rows -> {
                    appliedCount++;
                    rows.put(key, content, false);
                    return true;
                });
    }

    @Test
    void closeCompletesQueuedUpdatesAndRejectsLaterOnes() {
        List<Boolean> closed = new ArrayList<>();
        List<RecordingRowListener<String>> queued = new ArrayList<>();
        harness.withWriterBlocked(() -> {
            queued.add(probe.send(PARTITION, put(KEY, "v")));
            harness.engine().close(() -> closed.add(queued.getFirst().isCompleted()));
        });
        RecordingRowListener<String> late = probe.send(PARTITION, put(KEY, "late"));
        harness.runUntil(() -> !closed.isEmpty());

        assertThat(closed).containsExactly(true);
        assertThat(probe.awaitResult(queued.getFirst())).isEqualTo(MISSING);
        assertThat(probe.awaitFailure(late)).isEqualTo(new UpdateOutcome.Rejected(Cause.CLOSED));
        harness.restart();
        assertThat(probe.read(KEY)).containsExactly(MISSING, "v");
    }

    @Test
    void updateCannotAccessKeysOfAnotherPartition() {
        Key foreignKey =
                IntStream.range(0, 99)
                        .mapToObj(i -> EngineProbe.key("e" + i))
                        .filter(key -> !PARTITIONER.of(key).equals(PARTITION))
                        .findFirst()
                        .orElseThrow();
        boolean rejected =
                probe.update(
                        PARTITION,
                        rows -> {
                            for (Runnable access :
                                    List.<Runnable>of(
                                            () -> rows.get(foreignKey),
                                            () -> rows.put(foreignKey, bytes("v"), true),
                                            () -> rows.remove(foreignKey))) {
                                assertThatThrownBy(access::run)
                                        .isInstanceOf(IllegalArgumentException.class);
                            }
                            return true;
                        });
        assertThat(rejected).isTrue();
        assertThat(probe.read(foreignKey)).containsExactly(MISSING, MISSING);
    }

    @Test
    void rangesInBothDirectionsMatchASortedMap() {
        RangeModel model = new RangeModel(harness);
        for (int step = 1; step <= 240; step++) {
            for (int i = 0; i < 4; i++) {
                model.checkRandomRange();
            }
            model.applyRandomChange();
            if (step % 90 == 0) {
                harness.restart(); // moves the rows from the memtable to the tables
            }
        }
    }

    @Test
    void aLookupInACollectionHasBoundedPagesAndCanSelectKeys() {
        List<Key> keys =
                IntStream.rangeClosed(0, RegisterLookup.MAX_ROWS)
                        .mapToObj(i -> Key.of("b@", bytes("c/" + i)))
                        .sorted()
                        .toList();
        PartitionId partition = PARTITIONER.of(keys.getFirst());
        probe.update(
                partition, rows -> keys.stream().map(key -> put(key, "v").apply(rows)).toList());
        long[] hash = {keys.getFirst().hash()};
        List<Key> selectedKeys = keys.subList(0, 3);
        EngineProbe engineProbe = new EngineProbe(harness);

        assertThat(
                        engineProbe.readAllPages(
                                RegisterLookup.MAX_ROWS,
                                null,
                                (Key after) -> new RegisterLookup(partition, hash, after, 1 << 20)))
                .map(RegisterRowScan.Entry::key)
                .isEqualTo(keys);
        assertThat(
                        engineProbe.readAllPages(
                                1,
                                null,
                                (Key after) ->
                                        new RegisterLookup(partition, selectedKeys, after, 1)))
                .map(RegisterRowScan.Entry::key)
                .isEqualTo(selectedKeys);
    }
}

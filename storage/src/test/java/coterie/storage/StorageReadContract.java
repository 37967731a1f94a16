package coterie.storage;

import static coterie.storage.EngineHarness.PARTITIONER;
import static coterie.storage.EngineProbe.delete;
import static coterie.storage.EngineProbe.key;
import static coterie.storage.EngineProbe.write;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.HashRange;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.Listing;
import coterie.storage.scan.Page;
import coterie.storage.scan.Scan;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.Merge;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.version.Dot;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Contract tests for scans, listings and corrupt records, which every {@link StorageEngine} must
 * pass.
 */
public abstract class StorageReadContract {

    private static final Key KEY = key("k");
    private static final byte[] NO_PREFIX = {};
    private static final Comparator<Key> SCAN_ORDER =
            ((Comparator<Key>) (first, second) -> Long.compareUnsigned(first.hash(), second.hash()))
                    .thenComparing(Comparator.naturalOrder());

    private EngineHarness harness;
    private EngineProbe probe;

    /** Creates and opens an empty shard. */
    protected abstract EngineHarness open(EngineHarness.Bounds bounds);

    @BeforeEach
    void open() {
        harness = open(EngineHarness.Bounds.GENEROUS);
        probe = new EngineProbe(harness);
    }

    @AfterEach
    void close() {
        harness.close();
    }

    private List<Key> writeAll(List<Key> keys) {
        List<EngineProbe.RecordingListener> listeners = new ArrayList<>();
        keys.forEach(key -> listeners.add(probe.send(key, write(null, "value of " + key))));
        listeners.forEach(listener ->
                assertThat(probe.awaitOutcome(listener)).isInstanceOf(UpdateOutcome.Durable.class));
        return keys;
    }

    private List<Key> writeHundredKeys() {
        List<Key> keys = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            keys.add(key("key" + i));
        }
        return writeAll(keys);
    }

    @Test
    void scanReturnsRecordsOrderedByHashBucketAndKey() {
        List<Key> keys = writeHundredKeys();

        for (PartitionId partition : PARTITIONER.all()) {
            List<Key> expected =
                    keys.stream()
                            .filter(key -> PARTITIONER.of(key).equals(partition))
                            .sorted(SCAN_ORDER)
                            .toList();
            assertThat(expected).hasSizeGreaterThan(20);
            List<Scan.Entry> entries = probe.scanAll(partition, 1_000, Long.MAX_VALUE);
            assertThat(entries).extracting(Scan.Entry::key).isEqualTo(expected);
            entries.forEach(entry -> assertThat(entry.lookup()).isEqualTo(probe.read(entry.key())));
        }
    }

    @Test
    void scanResumesAfterThePreviousPage() {
        writeHundredKeys();
        PartitionId partition = PARTITIONER.of(KEY);
        List<Scan.Entry> allEntries = probe.scanAll(partition, 1_000, Long.MAX_VALUE);

        assertThat(probe.scanAll(partition, 1, Long.MAX_VALUE)).isEqualTo(allEntries);
        assertThat(probe.scanAll(partition, 7, Long.MAX_VALUE)).isEqualTo(allEntries);
        assertThat(probe.scanAll(partition, 1_000, 1)).isEqualTo(allEntries);
    }

    @Test
    void hashRangeScanReturnsExactlyTheRecordsInTheRange() {
        writeHundredKeys();
        PartitionId partition = PARTITIONER.of(KEY);
        List<Scan.Entry> allEntries = probe.scanAll(partition, 1_000, Long.MAX_VALUE);
        long tenth = allEntries.get(10).key().hash();
        long twentieth = allEntries.get(20).key().hash();

        assertThat(scanRange(partition, new HashRange(tenth, twentieth), null))
                .isEqualTo(allEntries.subList(10, 21));
        assertThat(scanRange(partition, new HashRange(tenth + 1, twentieth - 1), null))
                .isEqualTo(allEntries.subList(11, 20));
        assertThat(scanRange(partition, new HashRange(tenth, twentieth), allEntries.get(14).key()))
                .isEqualTo(allEntries.subList(15, 21));
        assertThat(scanRange(partition, PARTITIONER.range(partition), null)).isEqualTo(allEntries);
    }

    private List<Scan.Entry> scanRange(
            PartitionId partition, HashRange range, @Nullable Key after) {
        List<Scan.Entry> entries = new ArrayList<>();
        Key from = after;
        do {
            Page<Scan.Entry, Key> page =
                    probe.scan(new Scan(partition, range, from, 3, Long.MAX_VALUE));
            entries.addAll(page.entries());
            from = page.resumeAfter();
        } while (from != null);
        return entries;
    }

    @Test
    void scanPageRespectsTheByteLimitButHasAtLeastOneRecord() {
        writeHundredKeys();
        PartitionId partition = PARTITIONER.of(KEY);

        assertThat(probe.scan(new Scan(partition, null, 1_000, 1)).entries()).hasSize(1);
        assertThat(probe.scan(new Scan(partition, null, 1_000, 500)).entries())
                .hasSizeBetween(2, 15);
    }

    @Test
    void anEmptyPartitionIsScannedAndListedAsEmpty() {
        assertThat(probe.scan(new Scan(PartitionId.of(1), null, 10, 1_000)))
                .isEqualTo(new Page<>(List.of(), null));
        Page<byte[], byte[]> page =
                probe.scan(new Listing(PartitionId.of(1), "b", NO_PREFIX, null, 10));
        assertThat(page.entries()).isEmpty();
        assertThat(page.resumeAfter()).isNull();
    }

    private List<String> listKeys(
            String bucket, byte[] prefix, byte @Nullable [] after, int limit) {
        List<byte[]> all = new ArrayList<>();
        for (PartitionId partition : PARTITIONER.all()) {
            List<byte[]> keys = probe.listAll(partition, bucket, prefix, after, limit);
            assertThat(keys).isSortedAccordingTo(Arrays::compareUnsigned);
            keys.forEach(
                    key -> assertThat(PARTITIONER.of(Key.of(bucket, key))).isEqualTo(partition));
            all.addAll(keys);
        }
        return all.stream().sorted(Arrays::compareUnsigned).map(StorageReadContract::text).toList();
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    private static Key inBucket(String bucket, String key) {
        return Key.of(bucket, bytes(key));
    }

    @Test
    void listingReturnsOnlyItsBucketsKeysInUnsignedByteOrder() {
        List<String> names =
                List.of(
                        "\u0000",
                        "\u0000\u0000",
                        "a",
                        "a\u0000",
                        "ab",
                        "b",
                        "\u007f",
                        "\u0080",
                        "\u00ff",
                        "\u00ff\u00ff");
        names.forEach(name -> probe.store(inBucket("b", name), write(null, "v")));
        probe.store(inBucket("a", "x"), write(null, "v"));
        probe.store(inBucket("b.", "x"), write(null, "v"));
        probe.store(inBucket("c", "x"), write(null, "v"));

        for (int limit : new int[] {1, 2, 3, 1_000}) {
            assertThat(listKeys("b", NO_PREFIX, null, limit)).isEqualTo(names);
        }
        assertThat(listKeys("b.", NO_PREFIX, null, 10)).containsExactly("x");
        assertThat(listKeys("missing", NO_PREFIX, null, 10)).isEmpty();
    }

    @Test
    void aListingBeginsAfterTheGivenKeyWithinItsPrefix() {
        List.of("a", "ab", "abc", "abd", "ac", "b", "\u00ff", "\u00ffa")
                .forEach(name -> probe.store(inBucket("b", name), write(null, "v")));

        assertThat(listKeys("b", bytes("ab"), null, 2)).containsExactly("ab", "abc", "abd");
        assertThat(listKeys("b", bytes("ab"), bytes("ab"), 2)).containsExactly("abc", "abd");
        assertThat(listKeys("b", bytes("ab"), bytes("abca"), 2)).containsExactly("abd");
        assertThat(listKeys("b", bytes("ab"), bytes("a"), 2)).containsExactly("ab", "abc", "abd");
        assertThat(listKeys("b", bytes("ab"), bytes("b"), 2)).isEmpty();
        assertThat(listKeys("b", NO_PREFIX, bytes("abd"), 2))
                .containsExactly("ac", "b", "\u00ff", "\u00ffa");
        assertThat(listKeys("b", bytes("\u00ff"), null, 1)).containsExactly("\u00ff", "\u00ffa");
        assertThat(listKeys("b", bytes("\u00ff"), bytes("\u00ffa"), 1)).isEmpty();
    }

    @Test
    void listingOmitsDeletedKeysUntilTheyAreRewritten() {
        List<Key> keys = writeHundredKeys();
        for (int i = 0; i < 100; i += 2) {
            probe.store(keys.get(i), delete());
        }
        assertThat(listKeys("b", NO_PREFIX, null, 7))
                .hasSize(50)
                .doesNotContain("key0", "key42", "key98");

        probe.store(keys.get(42), write(null, "again"));
        assertThat(listKeys("b", NO_PREFIX, null, 7)).hasSize(51).contains("key42");
        assertThat(listKeys("b", bytes("key9"), null, 7))
                .containsExactly("key9", "key91", "key93", "key95", "key97", "key99");
    }

    @Test
    void keyWithALiveSiblingAndATombstoneIsListed() {
        Siblings first = probe.store(KEY, write(null, "v")).siblings();
        probe.store(KEY, write(first.context(), "w"));
        probe.store(
                KEY,
                new CoordinatedWrite(
                        first.context(), Tombstone.TOMBSTONE, 0, 3, EngineProbe.LIMITS));

        assertThat(probe.siblings(KEY).values()).hasSize(2);
        assertThat(listKeys("b", NO_PREFIX, null, 10)).containsExactly("k");
    }

    @Test
    void listingsAndScansAreTheSameAfterARestart() {
        List<Key> keys = writeHundredKeys();
        probe.store(keys.get(3), delete());
        List<String> listed = listKeys("b", NO_PREFIX, null, 10);
        List<Scan.Entry> scanned = probe.scanAll(PartitionId.of(0), 10, 1_000);

        harness.crash();

        assertThat(listKeys("b", NO_PREFIX, null, 10)).isEqualTo(listed).hasSize(99);
        assertThat(probe.scanAll(PartitionId.of(0), 10, 1_000)).isEqualTo(scanned);
    }

    @Test
    void corruptRecordIsReportedWithoutAbortingTheScan() {
        List<Key> keys = writeHundredKeys();
        Key corruptKey = keys.get(17);
        harness.corruptRecord(corruptKey);

        assertThat(probe.read(corruptKey)).isEqualTo(RecordLookup.Corrupt.CORRUPT);
        List<Scan.Entry> entries = probe.scanAll(PARTITIONER.of(corruptKey), 3, 1_000);
        assertThat(entries).contains(new Scan.Entry(corruptKey, RecordLookup.Corrupt.CORRUPT));
        assertThat(entries.stream().filter(entry -> entry.lookup() instanceof RecordLookup.Corrupt))
                .hasSize(1);
        assertThat(listKeys("b", NO_PREFIX, null, 10))
                .as("a corrupt record is listed, because its key may be live")
                .hasSize(100);
        assertThat(harness.engine().statistics().corruptRecords()).isPositive();
    }

    @Test
    void rewrittenCorruptRecordHasNewActorAndIsUnverifiedUntilAllPrimariesAreMerged() {
        StoredRecord before = probe.store(KEY, write(null, "v"));
        harness.corruptRecord(KEY);

        StoredRecord recreated = probe.store(KEY, write(null, "w"));
        assertThat(recreated.verified()).isFalse();
        Dot dot = recreated.siblings().values().getFirst().dot();
        assertThat(dot.counter()).isEqualTo(dot.actor().firstCounter());
        assertThat(dot.actor()).isNotEqualTo(before.actor());

        StoredRecord merged =
                probe.store(KEY, new Merge(new ReplicatedRecord(before.siblings(), 3), false));
        assertThat(merged.verified()).isFalse();
        assertThat(merged.siblings().values()).hasSize(2);
        assertThat(
                        probe.store(
                                        KEY,
                                        new Merge(new ReplicatedRecord(before.siblings(), 3), true))
                                .verified())
                .isTrue();
        assertThat(probe.readExisting(KEY).verified()).isTrue();
    }
}

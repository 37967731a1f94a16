package coterie.storage.core.memtable;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.binary.Output;
import coterie.storage.codec.KeyCodec;
import coterie.storage.codec.RecordCodec;
import coterie.storage.core.tables.KeyedHash;
import coterie.storage.core.tables.ShardState;
import coterie.storage.core.tables.SortedTables;
import coterie.storage.core.tables.Tables;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.Row;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Checks write batches, and the memtable that receives them as log entries, against a sorted map.
 */
public final class MemtableTest {

    private static final int KEYS = 256;
    private static final String PARTITION_AND_HASH_PREFIX = "pphhhhhhhh";
    private static final int STEPS = 600;
    private static final ShardState STATE = new ShardState(1, 1, false, 1, false, 1);

    /**
     * Records the rows that a flush writes ("+") or removes ("-"). Listing rows have the prefix
     * "l".
     */
    private static final class RecordingTransaction implements SortedTables.Transaction {
        private final List<String> rows = new ArrayList<>();
        private final Map<String, ByteBuffer> records = new TreeMap<>();

        private static String name(ShardTable table, byte[] key) {
            return (table == ShardTable.LISTING ? "l" : "") + (char) key[key.length - 1];
        }

        @Override
        public void put(ShardTable table, byte[] key, byte[] bytes, int from, int length) {
            rows.add("+" + name(table, key));
            if (table == ShardTable.RECORDS) {
                records.put(text(key), ByteBuffer.wrap(bytes, from, length));
            }
        }

        @Override
        public void remove(ShardTable table, byte[] key) {
            rows.add("-" + name(table, key));
        }

        @Override
        public void clear(ShardTable table) {
            throw new UnsupportedOperationException();
        }
    }

    @Test
    void pointReadsAndScansMatchTheModelBeforeAndAfterASync() {
        Property.forAll(
                20,
                Gen.longs(),
                seed -> {
                    SplittableRandom random = new SplittableRandom(seed);
                    WriteBuffers buffers = new WriteBuffers(true, 0, new KeyedHash(seed));
                    Map<String, @Nullable StoredRecord> model = new TreeMap<>();
                    for (int step = 0; step < STEPS; step++) {
                        String key = "k" + random.nextInt(KEYS);
                        StoredRecord record = random.nextInt(4) == 0 ? null : record(random);
                        put(buffers, key, record);
                        model.put(key, record);
                        if (random.nextInt(10) == 0) {
                            sync(buffers);
                        }
                        if (random.nextInt(20) == 0) {
                            check(buffers, model);
                        }
                    }
                    check(buffers, model);
                });
    }

    @Test
    void everyFlushedRecordHasItsListingRowAtAnyChunkBoundary() {
        WriteBuffers buffers = new WriteBuffers(false, 0, new KeyedHash(1));
        StoredRecord record = record(new SplittableRandom(1));
        put(buffers, "c", record);
        put(buffers, "b", record);
        sync(buffers);
        put(buffers, "b", null);
        put(buffers, "a", record);
        sync(buffers);
        Memtable.Batch batch = buffers.freeze().batch();

        for (int end = 0; end <= batch.size(); end++) {
            RecordingTransaction transaction = new RecordingTransaction();
            batch.store(0, end, transaction);
            assertThat(transaction.rows.contains("-b")).isEqualTo(transaction.rows.contains("-lb"));
            batch.store(end, batch.size(), transaction);
            assertThat(transaction.rows).containsExactly("+la", "+lc", "+a", "-lb", "-b", "+c");
        }
    }

    @Test
    void recordsThatStayDecodedAreReadCountedAndFlushedLikeOthers() {
        Property.forAll(
                50,
                Gen.longs(),
                seed -> {
                    SplittableRandom random = new SplittableRandom(seed);
                    WriteBuffers buffers = new WriteBuffers(false, 0, new KeyedHash(seed));
                    Map<String, @Nullable StoredRecord> model = new TreeMap<>();
                    for (int step = 1; step <= 100; step++) {
                        String key = "k" + random.nextInt(3);
                        StoredRecord record =
                                random.nextInt(15) == 0
                                        ? null
                                        : nextVersion(model.get(key), step, random);
                        put(buffers, key, record);
                        model.put(key, record);
                        buffers.onSynced(
                                LogEntry.encode(
                                        new Output(),
                                        buffers.unsyncedBatch(),
                                        STATE,
                                        buffers::hasActiveRecord),
                                () -> {});
                        check(buffers, model);
                        assertThat(buffers.activeBytes())
                                .isGreaterThan(record == null ? 0 : record.siblings().sizeBytes());
                    }
                    Memtable frozen = buffers.freeze();
                    RecordingTransaction transaction = new RecordingTransaction();
                    frozen.batch().store(0, frozen.batch().size(), transaction);
                    for (Map.Entry<String, @Nullable StoredRecord> entry : model.entrySet()) {
                        ByteBuffer row = transaction.records.get(entry.getKey());
                        assertThat(
                                        frozen.row(ShardTable.RECORDS, recordKey(entry.getKey()))
                                                .buffer())
                                .isEqualTo(row);
                        assertThat(row == null ? null : RecordCodec.decode(row))
                                .isEqualTo(entry.getValue());
                    }
                });
    }

    /** Usually adds a sibling, and sometimes replaces all siblings. */
    private static StoredRecord nextVersion(
            @Nullable StoredRecord record, int step, SplittableRandom random) {
        Siblings before = record == null ? Siblings.NONE : record.siblings();
        Sibling added =
                new Sibling(
                        new Dot(new Actor(1, 1), step),
                        step,
                        new Content("a/b", new byte[random.nextInt(4_000)]));
        return new StoredRecord(
                before.write(
                        random.nextInt(10) == 0 ? before.context() : CausalContext.EMPTY, added),
                3,
                null,
                true);
    }

    @Test
    void chunkHasFewerRowsWhenRowsAreLarge() {
        Memtable memtable = new Memtable(new KeyedHash(1));
        for (int i = 0; i < 100; i++) {
            memtable.put(ShardTable.REGISTERS, recordKey("small" + i), ByteBuffer.allocate(0));
            memtable.put(
                    ShardTable.HINTS,
                    recordKey("large" + i),
                    ByteBuffer.allocate(9 * Tables.PAGE_BYTES));
        }
        Memtable.Batch batch = memtable.batch();

        assertThat(batch.chunkEnd(0, 20 * Tables.PAGE_BYTES)).isEqualTo(20);
        assertThat(batch.chunkEnd(90, 20 * Tables.PAGE_BYTES)).isEqualTo(101);
        assertThat(batch.chunkEnd(150, 20 * Tables.PAGE_BYTES)).isEqualTo(152);
        assertThat(batch.chunkEnd(199, 20 * Tables.PAGE_BYTES)).isEqualTo(200);
    }

    public static void put(WriteBuffers buffers, String key, @Nullable StoredRecord record) {
        RecordLookup buffered =
                buffers.syncedOverlays().withTop(buffers.unsyncedBatch()).get(recordKey(key));
        RecordLookup current = buffered == null ? RecordLookup.Missing.MISSING : buffered;
        buffers.apply(() -> {
            buffers.unsyncedBatch()
                    .setListed(KeyCodec.listingKeyOf(recordKey(key)), record != null);
            buffers.unsyncedBatch()
                    .put(Key.of("b", recordKey(key)), recordKey(key), record, current);
        });
    }

    public static void sync(WriteBuffers buffers) {
        buffers.onSynced(
                LogEntry.encode(new Output(), buffers.unsyncedBatch(), STATE, _ -> false),
                () -> {});
    }

    private static void check(WriteBuffers buffers, Map<String, @Nullable StoredRecord> model) {
        OverlayStack overlays = buffers.visibleOverlays();
        List<String> scannedKeys = new ArrayList<>();
        overlays.keys(ShardTable.RECORDS, recordKey("k"), false)
                .forEachRemaining(key -> scannedKeys.add(text(key)));
        assertThat(scannedKeys).containsExactlyElementsOf(model.keySet());
        int live = 0;
        for (Map.Entry<String, @Nullable StoredRecord> entry : model.entrySet()) {
            StoredRecord record = entry.getValue();
            RecordLookup expected =
                    record == null ? RecordLookup.Missing.MISSING : new RecordLookup.Found(record);
            assertThat(overlays.get(recordKey(entry.getKey()))).isEqualTo(expected);
            assertThat(exists(overlays.row(ShardTable.RECORDS, recordKey(entry.getKey()))))
                    .isEqualTo(
                            exists(
                                    overlays.row(
                                            ShardTable.LISTING,
                                            KeyCodec.listingKeyOf(recordKey(entry.getKey())))))
                    .isEqualTo(record != null);
            live += record == null ? 0 : 1;
        }
        assertThat(buffers.recordCount()).isEqualTo(live);
        assertThat(overlays.get(recordKey("missing"))).isNull();
    }

    private static boolean exists(@Nullable Row row) {
        return row != null && row.value() != null;
    }

    private static StoredRecord record(SplittableRandom random) {
        return new StoredRecord(Siblings.NONE, random.nextInt(1, 10), null, true);
    }

    /** Builds a record key with a constant partition and hash, so that keys sort by their text. */
    private static byte[] recordKey(String text) {
        return (PARTITION_AND_HASH_PREFIX + text).getBytes(StandardCharsets.US_ASCII);
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.US_ASCII)
                .substring(PARTITION_AND_HASH_PREFIX.length());
    }
}

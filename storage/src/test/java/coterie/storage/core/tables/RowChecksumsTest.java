package coterie.storage.core.tables;

import static coterie.storage.scan.ShardTable.RECORDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.codec.RegisterRowCodec;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.row.RecordLookup;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.Row;
import coterie.storage.testkit.SimulatedDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares verified reads with a sorted map, before and after damage. */
class RowChecksumsTest {

    private static final ShardTable TABLE = ShardTable.REGISTERS;
    private static final int KEYS = 600;

    private final NavigableMap<byte[], byte[]> model = new TreeMap<>(Arrays::compareUnsigned);
    private SimulatedDisk disk;
    private Tables tables;

    private static byte[] key(int number) {
        return new byte[] {(byte) (number >> 8), (byte) number};
    }

    private void createShard(SplittableRandom random) throws IOException {
        model.clear();
        disk = new SimulatedDisk();
        tables =
                new Tables(
                        disk.open(StorageSettings.defaults(1)).tables(), System.getLogger("test"));
        changeRows(random);
        tables.checksums().enable(random.nextLong());
    }

    private void changeRows(SplittableRandom random) throws IOException {
        int from = random.nextInt(KEYS);
        int to = random.nextInt(from, KEYS) + 1;
        int removalsInThree = random.nextInt(4);
        tables.commit(
                transaction -> {
                    if (random.nextInt(20) == 0) {
                        transaction.clear(TABLE);
                        model.clear();
                    }
                    for (int i = random.nextInt(1 << random.nextInt(11)); i >= 0; i--) {
                        byte[] key = key(random.nextInt(from, to));
                        byte[] value =
                                random.nextInt(3) < removalsInThree
                                        ? null
                                        : RegisterRowCodec.encode(key(random.nextInt()));
                        transaction.putOrRemove(TABLE, key, value);
                        model.compute(key, (_, _) -> value);
                    }
                },
                new ShardState(1, 1, false, 1, false, 1));
    }

    /** Asserts that each read is right or reports corruption, and returns how many reported it. */
    private int countRejectedReads() {
        int rejected = 0;
        for (int read = 0; read < 3 * KEYS; read++) {
            byte[] key = key(read / 3);
            try (ReadView view = tables.scanView().open();
                    SortedTables.Cursor cursor = view.cursor(TABLE)) {
                switch (read % 3) {
                    case 0 ->
                            assertThat(
                                            Arrays.equals(
                                                    Row.copyOf(view.get(TABLE, key)).value(),
                                                    model.get(key)))
                                    .isTrue();
                    case 1 ->
                            assertRows(
                                    cursor,
                                    cursor.seek(key),
                                    cursor::next,
                                    model.tailMap(key, true));
                    default ->
                            assertRows(
                                    cursor,
                                    cursor.seekBefore(key),
                                    cursor::previous,
                                    model.headMap(key, false).descendingMap());
                }
            } catch (CorruptShardException _) {
                rejected++;
            }
        }
        return rejected;
    }

    private static void assertRows(
            SortedTables.Cursor cursor,
            boolean hasFirst,
            BooleanSupplier move,
            Map<byte[], byte[]> expected) {
        Iterator<Map.Entry<byte[], byte[]>> rows = expected.entrySet().iterator();
        for (int i = 0; i < 3; i++) {
            assertThat(i == 0 ? hasFirst : move.getAsBoolean()).isEqualTo(rows.hasNext());
            if (!rows.hasNext()) {
                return;
            }
            Map.Entry<byte[], byte[]> row = rows.next();
            assertThat(
                            cursor.key().equals(ByteBuffer.wrap(row.getKey()))
                                    && cursor.value().equals(ByteBuffer.wrap(row.getValue())))
                    .isTrue();
        }
    }

    @Test
    void intactRowsAreReadWhileTheyChangeAndGainChecksums() {
        Property.forAll(
                20,
                Gen.longs(),
                seed -> {
                    SplittableRandom random = new SplittableRandom(seed);
                    createShard(random);
                    for (int round = 0; round < 15; round++) {
                        tables.checksums().addToPendingRows(TABLE, key(round * 70));
                        changeRows(random);
                        assertThat(countRejectedReads()).isZero();
                    }
                    assertThat(tables.checksums().firstPendingKey(TABLE)).isNull();
                    assertThat(disk.table(ShardTable.CHECKSUMS).values())
                            .allMatch(block ->
                                    block.length
                                            < (ChecksumBlock.MAX_ENTRIES + 2)
                                                    * ChecksumBlock.ENTRY_BYTES);
                });
    }

    @Test
    void damageIsNeverReadAsDataEvenAfterFurtherWrites() {
        Property.forAll(
                150,
                Gen.longs(),
                seed -> {
                    SplittableRandom random = new SplittableRandom(seed);
                    createShard(random);
                    tables.checksums().addToPendingRows(TABLE, null);
                    while (model.size() < 100) {
                        changeRows(random);
                    }
                    byte[] key = List.copyOf(model.keySet()).get(random.nextInt(model.size()));
                    switch (random.nextInt(4)) {
                        case 0 -> disk.loseRow(TABLE, key);
                        case 1 -> disk.flipKey(TABLE, key);
                        case 2 ->
                                disk.table(TABLE)
                                        .put(
                                                key(random.nextInt(KEYS)),
                                                RegisterRowCodec.encode(new byte[1]));
                        default ->
                                disk.loseRow(
                                        ShardTable.CHECKSUMS,
                                        disk.table(ShardTable.CHECKSUMS)
                                                .ceilingKey(ChecksumBlock.rowKey(TABLE, key)));
                    }
                    assertThat(countRejectedReads()).isPositive();

                    try {
                        changeRows(random);
                    } catch (CorruptShardException _) {
                        return;
                    }
                    int _ = countRejectedReads();
                });
    }

    @Test
    void cacheAcceptsNoRowThatWasReplacedOrRemoved() {
        Property.forAll(
                20,
                Gen.longs(),
                seed -> {
                    SplittableRandom random = new SplittableRandom(seed);
                    createShard(random);
                    tables.checksums().addToPendingRows(TABLE, null);
                    changeRows(random);
                    assertThat(countRejectedReads()).isZero();
                    SimulatedDisk older = disk.copy();
                    List<byte[]> keys = List.copyOf(model.keySet());
                    keys.forEach(key ->
                            model.compute(
                                    key,
                                    (_, _) ->
                                            random.nextBoolean()
                                                    ? null
                                                    : RegisterRowCodec.encode(new byte[0])));
                    tables.checksums()
                            .commit(transaction ->
                                    keys.forEach(key ->
                                            transaction.putOrRemove(TABLE, key, model.get(key))));

                    disk.revertTable(TABLE, older);

                    assertThat(countRejectedReads()).isGreaterThanOrEqualTo(keys.size());
                });
    }

    private void putRecord(byte[] key) throws IOException {
        tables.checksums().commit(transaction -> transaction.putOrRemove(RECORDS, key, key));
    }

    private RecordLookup readToUpdate(byte[] key) {
        try (ReadView view = tables.writerView().open()) {
            return view.recordToUpdate(key, RecordDecoder.UNCACHED);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRecordThatItsBlockLacksStopsTheFlushOfAWriteThatTookItForNew(boolean hasOtherRecord)
            throws IOException {
        createShard(new SplittableRandom(1));
        if (hasOtherRecord) {
            putRecord(key(1));
        }
        disk.table(RECORDS).put(key(2), new byte[1]);

        assertThat(readToUpdate(key(2))).isEqualTo(RecordLookup.Missing.MISSING);
        assertThatThrownBy(() -> putRecord(key(2))).isInstanceOf(CorruptShardException.class);
        assertThat(disk.table(RECORDS).get(key(2))).hasSize(1);
    }

    @Test
    void aRecordThatTheTableHasLostIsNotTakenForNew() throws IOException {
        createShard(new SplittableRandom(1));
        putRecord(key(1));
        disk.loseRow(RECORDS, key(1));
        // A restart empties the cache of checksums.
        tables =
                new Tables(
                        disk.open(StorageSettings.defaults(1)).tables(), System.getLogger("test"));

        assertThatThrownBy(() -> readToUpdate(key(1))).isInstanceOf(CorruptShardException.class);
    }

    @Test
    void blocksOfRandomKeysSplitAtTheNewKeyWhichNeedsNoRead() throws IOException {
        SplittableRandom random = new SplittableRandom(1);
        createShard(random);
        int splitsAtNewKey = 0;
        int keys = 5_000;

        for (int i = 0; i < keys; i++) {
            byte[] key = ByteBuffer.allocate(Long.BYTES).putLong(random.nextLong()).array();
            putRecord(key);
            byte[] blockEndingThere = ChecksumBlock.rowKey(RECORDS, key);
            splitsAtNewKey +=
                    disk.table(ShardTable.CHECKSUMS).containsKey(blockEndingThere) ? 1 : 0;
        }

        int blocks = disk.table(ShardTable.CHECKSUMS).size();
        assertThat(blocks).isBetween(keys / ChecksumBlock.MAX_ENTRIES, keys / 24);
        assertThat(splitsAtNewKey).isGreaterThan(blocks * 8 / 10);
    }

    @Test
    void storedLayoutIsStable() throws IOException {
        createShard(new SplittableRandom(1));
        tables.checksums().addToPendingRows(ShardTable.SHARD, null);

        assertThat(HexFormat.of().formatHex(disk.table(ShardTable.CHECKSUMS).get(new byte[] {13})))
                .isEqualTo("c862e4a000cb435c8e746167960000740f7f3e3046ffb6f5da8b10");
    }
}

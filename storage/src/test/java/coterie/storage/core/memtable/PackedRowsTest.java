package coterie.storage.core.memtable;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.core.tables.KeyedHash;
import coterie.storage.table.Row;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Checks {@link PackedRows} against a sorted map, and with a concurrent reader. */
final class PackedRowsTest {

    private static final int REPLACEMENTS = 200_000;
    private static final HexFormat HEX = HexFormat.of();

    /**
     * A small alphabet, so that keys are often prefixes of each other, differ in the sign bit, or
     * differ only after eight bytes.
     */
    private static final byte[] KEY_ALPHABET = {0, 0, 0, 1, -1};

    private final PackedRows rows = new PackedRows(new RowArena(), new KeyedHash(1));

    @Test
    void pointReadsAndScansMatchASortedMap() {
        Property.forAll(
                10,
                Gen.longs(),
                seed -> {
                    SplittableRandom random = new SplittableRandom(seed);
                    RowArena arena = new RowArena();
                    PackedRows packed = new PackedRows(arena, new KeyedHash(seed));
                    NavigableMap<String, Row> model = new TreeMap<>();
                    while (model.size() < 3 * SortedKeyIndex.MAX_SHORT_RUN_ROWS) {
                        byte[] key = key(random);
                        Row row = random.nextInt(5) == 0 ? Row.REMOVED : row(random);
                        assertSame(
                                packed.get(key, Row::copyOf), model.put(HEX.formatHex(key), row));
                        packed.put(key, row.buffer());
                        if (random.nextInt(200) == 0) {
                            byte[] from = key(random);
                            assertThat(scanKeys(packed, from))
                                    .isEqualTo(
                                            List.copyOf(
                                                    model.tailMap(HEX.formatHex(from)).keySet()));
                        }
                    }
                    assertThat(
                                    Arrays.stream(packed.sortedIndex().rows())
                                            .mapToObj(row -> HEX.formatHex(arena.key(row)))
                                            .toList())
                            .isEqualTo(List.copyOf(model.keySet()));
                    model.forEach((key, row) ->
                            assertSame(packed.get(HEX.parseHex(key), Row::copyOf), row));
                });
    }

    private static void assertSame(@Nullable Row found, @Nullable Row expected) {
        assertThat(found == null).isEqualTo(expected == null);
        if (found != null && expected != null) {
            assertThat(found.value()).isEqualTo(expected.value());
        }
    }

    private static List<String> scanKeys(PackedRows packed, byte[] from) {
        List<String> keys = new ArrayList<>();
        new MergingIterator(packed.sortedIndex().keys(from, false), false)
                .forEachRemaining(key -> keys.add(HEX.formatHex(key)));
        return keys;
    }

    private static byte[] key(SplittableRandom random) {
        byte[] key = new byte[random.nextInt(14)];
        for (int i = 0; i < key.length; i++) {
            key[i] = KEY_ALPHABET[random.nextInt(KEY_ALPHABET.length)];
        }
        return key;
    }

    private static Row row(SplittableRandom random) {
        byte[] value = new byte[random.nextInt(4 * RowArena.VALUE_HEADROOM_BYTES)];
        random.nextBytes(value);
        return new Row(value);
    }

    @Test
    void valueIsOverwrittenInPlaceOnlyIfItFits() {
        byte[] key = {1};

        assertThat(rows.put(key, ByteBuffer.allocate(100))).isFalse();
        assertThat(rows.put(key, ByteBuffer.allocate(1))).isTrue();
        assertThat(rows.put(key, null)).isTrue();
        assertThat(rows.put(key, ByteBuffer.allocate(100 + RowArena.VALUE_HEADROOM_BYTES)))
                .isTrue();
        assertThat(rows.put(key, ByteBuffer.allocate(101 + RowArena.VALUE_HEADROOM_BYTES)))
                .isFalse();
        assertThat(rows.size()).isOne();
    }

    @Test
    void keysWithTheSameHashStayDistinct() {
        KeyedHash hash = new KeyedHash(1);
        NavigableMap<Integer, Integer> byHash = new TreeMap<>();
        int later = -1;
        Integer earlier = null;
        while (earlier == null) {
            later++;
            earlier = byHash.put(hash.of(numberBytes(later)), later);
        }

        rows.put(numberBytes(earlier), ByteBuffer.wrap(numberBytes(earlier)));
        assertThat(rows.get(numberBytes(later), Row::copyOf)).isNull();
        rows.put(numberBytes(later), ByteBuffer.wrap(numberBytes(later)));

        assertThat(value(numberBytes(earlier))).isEqualTo(numberBytes(earlier));
        assertThat(value(numberBytes(later))).isEqualTo(numberBytes(later));
    }

    @Test
    void sequentialAndAdversarialKeysSpreadEvenlyOverTheSlots() {
        IntFunction<byte[]> collidingStrings =
                bits ->
                        Integer.toBinaryString(1 << 12 | bits)
                                .replace("0", "Aa")
                                .replace("1", "BB")
                                .getBytes(StandardCharsets.US_ASCII);
        Property.forAll(
                20,
                Gen.longs(),
                seed -> {
                    KeyedHash hash = new KeyedHash(seed);
                    for (IntFunction<byte[]> keys :
                            List.of(collidingStrings, PackedRowsTest::numberBytes)) {
                        // A uniformly random hash would use 63% of the slots.
                        assertThat(
                                        IntStream.range(0, 4096)
                                                .map(i -> hash.of(keys.apply(i)) & 4095)
                                                .distinct()
                                                .count())
                                .isGreaterThan(4096 * 55 / 100);
                    }
                });
    }

    private static byte[] numberBytes(int number) {
        return ByteBuffer.allocate(Long.BYTES).putLong(number).array();
    }

    private byte @Nullable [] value(byte[] key) {
        return Objects.requireNonNull(rows.get(key, Row::copyOf), "a row was lost").value();
    }

    private static byte[] filled(int length, int fill) {
        byte[] value = new byte[length];
        Arrays.fill(value, (byte) fill);
        return value;
    }

    @Test
    void concurrentReaderNeverSeesATornValueWhileTheTableGrows()
            throws ExecutionException, InterruptedException {
        List<ByteBuffer> values =
                List.of(ByteBuffer.wrap(filled(4_000, 1)), ByteBuffer.wrap(filled(3_000, 2)));
        byte[] hotKey = {1};
        rows.put(hotKey, values.getFirst());
        FutureTask<Boolean> writerTask =
                new FutureTask<>(() ->
                        IntStream.range(0, REPLACEMENTS)
                                .allMatch(i ->
                                        rows.put(hotKey, values.get(i % 2))
                                                && !rows.put(numberBytes(i), null)));
        Thread.ofPlatform().start(writerTask);

        for (int reads = 1; !writerTask.isDone(); reads++) {
            assertThat(values.contains(ByteBuffer.wrap(Objects.requireNonNull(value(hotKey)))))
                    .isTrue();
            if (reads % 1_000 == 0) {
                int before = rows.size();
                assertThat(rows.sortedIndex().size()).isBetween(before, rows.size());
            }
        }
        assertThat(writerTask.get()).isTrue();
        assertThat(scanKeys(rows, new byte[0])).hasSize(REPLACEMENTS + 1).isSorted();
    }
}
